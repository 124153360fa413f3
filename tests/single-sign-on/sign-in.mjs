/* Makes the calls of the console's script at a real member, and signs in at a real provider. */

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import Provider from "oidc-provider";

/** @type {Record<string, string[]>} */
const GROUPS = { anna: ["staff", "noc"], ben: ["staff"], eve: ["guests"] };
const [bin, folder] = process.argv.slice(2);
/** @param {string[]} words */
const leasehold = (...words) => execFileSync(bin, [...words, "--data", `${folder}/data`], { encoding: "utf8" });

/** @param {string} address @returns {Promise<import("node:https").Server>} */
async function listen(address) {
  const server = createServer({ cert: readFileSync(`${folder}/provider.pem`), key: readFileSync(`${folder}/provider.key`) });
  await once(server.listen(0, address), "listening");
  return server;
}

// No outgoing connection takes a port of this address before the member does.
const HOST = "127.0.37.4";
const server = await listen("127.0.0.1"), spare = [await listen(HOST), await listen(HOST)];
const [adminPort, peerPort] = spare.map(it => it.address().port);
spare.forEach(it => it.close());
const issuer = `https://127.0.0.1:${server.address().port}`, base = `http://${HOST}:${adminPort}`;

/** @param {string} what @param {() => unknown} holds */
async function until(what, holds) {
  for (let tries = 0; !await holds(); tries++) {
    assert.ok(tries < 600, `not seen: ${what}\n${log}`);
    await sleep(100);
  }
}

/** Keeps cookies, and follows no redirect by itself. */
class Browser {
  cookies = new Map();

  /** @param {string} url @param {RequestInit} options */
  async fetch(url, options = {}) {
    const cookie = [...this.cookies].map(pair => pair.join("=")).join("; ");
    const response = await fetch(url, { ...options, redirect: "manual", headers: { cookie, ...options.headers } });
    for (const line of response.headers.getSetCookie()) this.cookies.set(.../^(.*?)=([^;]*)/.exec(line).slice(1));
    return response;
  }

  /** Calls the member. @param {string} method @param {string} path @param {object | string} [body] @param {object} [more] */
  async call(method, path, body, more) {
    const headers = { "sec-fetch-site": "same-origin", "content-type": "application/json", ...more };
    const response = await this.fetch(base + path, { method, headers, body: typeof body === "object" ? JSON.stringify(body) : body });
    return { status: response.status, ...await response.json() };
  }

  /** Returns the provider's reply. @param {string} login @param {object} [changed] Parameters that are replaced on the way. */
  async authenticate(login, changed = {}) {
    const begun = await this.call("POST", "/sign-in/oidc");
    assert.equal(begun.status, 200, begun.detail);
    let url = new URL(begun.url);
    for (const [key, value] of Object.entries(changed)) url.searchParams.set(key, value);
    while (url.origin !== base) {
      let response = await this.fetch(url.href);
      if (response.status === 200) {
        const [, prompt] = /name="prompt" value="(\w+)"/.exec(await response.text());
        response = await this.fetch(url.href, { method: "POST", body: new URLSearchParams({ prompt, login, password: "any" }) });
      }
      assert.equal(response.status, 303);
      url = new URL(response.headers.get("location"), url);
    }
    return { code: url.searchParams.get("code"), state: url.searchParams.get("state") };
  }

  /** @param {object} reply */
  finish(reply) {
    return this.call("PUT", "/sign-in/oidc", reply);
  }

  /** @param {string} login @param {object} [changed] */
  async signIn(login, changed) {
    return this.finish(await this.authenticate(login, changed));
  }

  changeNetwork() {
    return this.call("PUT", "/v1/config", '[[subnet]]\nprefix = "10.0.0.0/24"\n', { "content-type": "text/toml", "if-match": "*" });
  }
}

/** @param {{status: number, detail: string}} answer @param {number} status @param {RegExp} words */
function refused(answer, status, words) {
  assert.equal(answer.status, status, JSON.stringify(answer));
  assert.match(answer.detail, words);
}

// The provider warns about each setting that is unfit for production.
console.warn = console.info = () => {};
const provider = new Provider(issuer, {
  clients: [{ client_id: "leasehold", client_secret: "s3cret+/", redirect_uris: [`${base}/`] }],
  claims: { openid: ["sub"], profile: ["preferred_username"], groups: ["groups"] },
  pkce: { required: () => true },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, preferred_username: `${sub}@example.net`, groups: GROUPS[sub] }) }),
});
let fault = "down", hanging = 0;
server.on("connection", socket => fault === "down" && socket.destroy());
provider.use(async (context, next) => {
  if (fault === "hang") return new Promise(() => hanging++);
  await next();
  if (fault !== "forge" || !context.body?.id_token) return;
  const [head, claims, signature] = context.body.id_token.split(".");
  const forged = JSON.stringify({ ...JSON.parse(Buffer.from(claims, "base64url")), groups: ["noc"] });
  context.body.id_token = [head, Buffer.from(forged).toString("base64url"), signature].join(".");
});
server.on("request", provider.callback());

copyFileSync(`${folder}/other-ca.pem`, `${folder}/trusted.pem`);
writeFileSync(`${folder}/secret`, "outdated\n");
writeFileSync(`${folder}/member.toml`, `
member = { id = 1, data_dir = "data" }
dhcp = { listen = ["${HOST}:${peerPort}"], server_id = "${HOST}" }
peer = { listen = "${HOST}:${peerPort}" }
[admin]
listen = "${HOST}:${adminPort}"
[admin.oidc]
issuer = "${issuer}"
client_id = "leasehold"
client_secret_file = "secret"
ca = "trusted.pem"
group = [{ name = "staff", role = "read" }, { name = "noc", role = "admin" }]
`);
let log = "";
const member = spawn(bin, ["serve", "--config", `${folder}/member.toml`]);
[member.stdout, member.stderr].forEach(stream => stream.on("data", text => log += text));
process.on("exit", () => member.kill("SIGKILL"));
process.on("SIGTERM", () => process.exit(1));

console.log("a member starts without its provider");
await until("the member", () => fetch(`${base}/livez`).then(response => response.ok, () => false));
leasehold("cluster", "init");
refused(await new Browser().call("POST", "/sign-in/oidc"), 503, /sign in with a token/);
fault = "";

console.log("a wrong CA and a wrong secret are named, and new files need no restart");
refused(await new Browser().call("POST", "/sign-in/oidc"), 503, /certificate/);
copyFileSync(`${folder}/ca.pem`, `${folder}/trusted.pem`);
refused(await new Browser().signIn("anna"), 403, /invalid_client/);
writeFileSync(`${folder}/secret`, "s3cret+/\n");

console.log("groups give roles, and changes have the person's name");
const anna = new Browser(), ben = new Browser(), eve = new Browser();
const reply = await anna.authenticate("anna");
assert.equal((await anna.call("GET", "/v1/cluster")).status, 401);
await eve.call("POST", "/sign-in/oidc");
refused(await eve.finish(reply), 403, /start over/);
const user = await anna.finish(reply);
assert.deepEqual([user.name, user.role], ["anna@example.net (SSO)", "admin"], user.detail);
assert.equal((await anna.changeNetwork()).status, 200);
assert.match(leasehold("config", "history"), /anna@example.net \(SSO\)/);
await until("the audit log", () => /signed_in.*anna/.test(log) && /admin_change.*anna@example.net/.test(log));
assert.equal((await ben.signIn("ben")).role, "read");
assert.equal((await ben.changeNetwork()).status, 403);
refused(await eve.signIn("eve"), 403, /not in any group.*guests/);

console.log("used, stolen and forged replies are refused");
refused(await anna.finish(reply), 403, /invalid_grant/);
const stolen = await new Browser().authenticate("anna");
refused(await eve.finish({ ...await eve.authenticate("eve"), code: stolen.code }), 403, /invalid_grant/);
refused(await new Browser().signIn("anna", { nonce: "other" }), 403, /nonce/);
refused(await eve.call("POST", "/sign-in/oidc", undefined, { "sec-fetch-site": "cross-site" }), 403, /cross-origin/);
fault = "forge";
refused(await eve.signIn("eve"), 403, /Signature/);
assert.equal((await eve.call("GET", "/v1/cluster")).status, 401);

console.log("tokens and sessions work while the provider hangs");
fault = "";
const late = await eve.authenticate("eve");
fault = "hang";
const waiting = Array.from({ length: 10 }, () => eve.finish(late));
await until("calls that hang", () => hanging >= 4);
const authorization = `Bearer ${leasehold("token", "new", "spare", "--role", "read").trim()}`;
assert.equal((await new Browser().call("POST", "/sign-in", undefined, { authorization })).name, "spare");
assert.equal((await anna.call("GET", "/v1/cluster")).status, 200);
for (const answer of await Promise.all(waiting)) refused(answer, 503, /too many|timeout/);

console.log("a new file `authorization` ends sessions, and their event streams");
const stream = await anna.fetch(`${base}/v1/events`);
assert.equal(stream.status, 200);
rmSync(`${folder}/data/authorization`);
member.kill("SIGHUP");
await stream.text();
assert.equal((await anna.call("GET", "/v1/cluster")).status, 401);
assert.ok(!log.includes("s3cret"));
console.log("single sign-on: all checks passed");
process.exit(0);
