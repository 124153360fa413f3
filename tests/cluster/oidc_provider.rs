//! A mock OpenID Connect provider. The authorization code contains the claims that it returns.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

use anyhow::{Context, Result};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine};
use rcgen::{KeyPair, PKCS_ED25519, SigningKey};
use serde_json::{Value, json};

pub(crate) const CLIENT_ID: &str = "console";
pub(crate) const SUBJECT: &str = "subject-1";

/// Returns a code for these claims. If `user_info` is a number, UserInfo fails with that status.
pub(crate) fn code(nonce: &str, id_token: &Value, user_info: &Value) -> String {
    BASE64.encode(json!([nonce, id_token, user_info]).to_string())
}

/// Returns a parameter of a URL or form, without decoding it.
pub(crate) fn parameter<'t>(text: &'t str, name: &str) -> Result<&'t str> {
    let value = text.split(['?', '&']).find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    value.with_context(|| format!("no {name} in {text}"))
}

/// Starts a provider on loopback, and returns its issuer URL.
pub(crate) fn start() -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let issuer = format!("http://{}", listener.local_addr()?);
    let key = KeyPair::generate_for(&PKCS_ED25519)?;
    let mut provider = Provider { issuer: issuer.clone(), key, user_info: Value::Null };
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            provider.serve(&stream).expect("a valid request");
        }
    });
    Ok(issuer)
}

struct Provider {
    issuer: String,
    key: KeyPair,
    user_info: Value,
}

impl Provider {
    fn serve(&mut self, mut stream: &TcpStream) -> Result<()> {
        let mut reader = BufReader::new(stream);
        let (mut head, mut form) = (String::new(), String::new());
        while reader.read_line(&mut head)? > 2 {}
        head.make_ascii_lowercase();
        let len = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        reader.take(len.unwrap_or("0").parse()?).read_to_string(&mut form)?;
        let issuer = &self.issuer;
        let body = match head.split(' ').nth(1) {
            Some("/token") => self.tokens(parameter(&form, "code")?)?,
            Some("/info") => self.user_info.clone(),
            Some("/keys") => json!({"keys": [
                {"kty": "OKP", "crv": "Ed25519", "x": BASE64.encode(self.key.public_key_raw())}
            ]}),
            _ => json!({
                "issuer": issuer,
                "authorization_endpoint": issuer,
                "token_endpoint": format!("{issuer}/token"),
                "userinfo_endpoint": format!("{issuer}/info"),
                "jwks_uri": format!("{issuer}/keys"),
                "response_types_supported": ["code"],
                "subject_types_supported": ["public"],
                "id_token_signing_alg_values_supported": ["EdDSA"],
            }),
        };
        let status = body.as_u64().unwrap_or(200);
        let headers = "Content-Type: application/json\r\nConnection: close";
        Ok(stream
            .write_all(format!("HTTP/1.1 {status} Mock\r\n{headers}\r\n\r\n{body}").as_bytes())?)
    }

    fn tokens(&mut self, code: &str) -> Result<Value> {
        let [nonce, mut claims, user_info]: [Value; 3] =
            serde_json::from_slice(&BASE64.decode(code)?)?;
        self.user_info = user_info;
        if claims.get("rotate_key").is_some() {
            self.key = KeyPair::generate_for(&PKCS_ED25519)?;
        }
        if self.user_info.is_object() {
            self.user_info["sub"] = SUBJECT.into();
        }
        claims["iss"] = self.issuer.as_str().into();
        claims["sub"] = SUBJECT.into();
        claims["aud"] = CLIENT_ID.into();
        claims["iat"] = 0.into();
        claims["exp"] = u32::MAX.into();
        claims["nonce"] = nonce;
        let signed =
            [json!({"alg": "EdDSA"}), claims].map(|it| BASE64.encode(it.to_string())).join(".");
        let token = format!("{signed}.{}", BASE64.encode(self.key.sign(signed.as_bytes())?));
        Ok(json!({"access_token": "unused", "token_type": "Bearer", "id_token": token}))
    }
}
