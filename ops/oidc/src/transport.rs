//! The HTTP calls of a provider.

use openidconnect::{HttpRequest, HttpResponse, SyncHttpClient};
use ops_config::is_protected_url;
use std::time::Duration;
use thiserror::Error;
use ureq::tls::{Certificate, PemItem, RootCerts, TlsConfig, parse_pem};

/// The timeout of one call.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest answer in bytes.
const ANSWER_LEN_MAX: u64 = 1 << 20;

/// The reason why a call has no answer.
#[derive(Debug, Error)]
pub(crate) enum CallError {
    #[error("{url} does not use TLS")]
    Unprotected { url: String },
    #[error("{url}: {cause}")]
    Failed { url: String, cause: ureq::Error },
}

pub(crate) struct Transport(ureq::Agent);

impl Transport {
    /// Trusts the certificates in this PEM text, or else those of the system.
    pub(crate) fn new(authority: Option<&str>) -> Transport {
        let roots: Vec<Certificate<'static>> = match authority {
            Some(pem) => parse_pem(pem.as_bytes())
                .filter_map(|item| match item {
                    Ok(PemItem::Certificate(certificate)) => Some(certificate),
                    _ => None,
                })
                .collect(),
            None => {
                let known = rustls_native_certs::load_native_certs().certs;
                known.iter().map(|der| Certificate::from_der(der).to_owned()).collect()
            }
        };
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            // A redirect could lead the client secret anywhere.
            .max_redirects(0)
            .timeout_global(Some(CALL_TIMEOUT))
            .tls_config(TlsConfig::builder().root_certs(RootCerts::from(roots)).build());
        Transport(config.build().into())
    }

    fn send(&self, mut request: HttpRequest) -> Result<HttpResponse, ureq::Error> {
        // A proxy of the environment would see a call without TLS, which is meant for loopback.
        if request.uri().scheme_str() != Some("https") {
            request = self.0.configure_request(request).proxy(None).build();
        }
        let response = match request.body().is_empty() {
            true => self.0.run(request.map(drop)),
            false => self.0.run(request),
        };
        let (head, body) = response?.into_parts();
        let body = body.into_with_config().limit(ANSWER_LEN_MAX).read_to_vec()?;
        Ok(HttpResponse::from_parts(head, body))
    }
}

impl SyncHttpClient for Transport {
    type Error = CallError;

    fn call(&self, request: HttpRequest) -> Result<HttpResponse, CallError> {
        let url = request.uri().to_string();
        if !is_protected_url(&url) {
            return Err(CallError::Unprotected { url });
        }
        self.send(request).map_err(|cause| CallError::Failed { url, cause })
    }
}
