// An OpenID Connect provider whose sign-in page has a link for each user.
// Usage: node provider.mjs PORT REDIRECT_URI CERTIFICATE_FOLDER

import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { createRequire } from "node:module";

const GROUPS = { anna: ["staff", "noc"], ben: ["staff"], eve: ["guests"] };

const [port, redirectUri, folder] = process.argv.slice(2);
const tools = createRequire(`${process.env.CONSOLE_TOOLS}/`);
const { default: Provider } = await import(tools.resolve("oidc-provider"));

const provider = new Provider(`https://127.0.0.1:${port}`, {
  clients: [{ client_id: "leasehold", client_secret: "s3cret", redirect_uris: [redirectUri] }],
  claims: { openid: ["sub"], profile: ["preferred_username"], groups: ["groups"] },
  // The built-in pages load a font from the internet.
  features: { devInteractions: { enabled: false } },
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, preferred_username: `${sub}@example.net`, groups: GROUPS[sub] }),
  }),
});

async function resultOf(choice) {
  if (choice === "Cancel") return { error: "access_denied", error_description: "sign-in canceled" };
  const grant = new provider.Grant({ accountId: choice, clientId: "leasehold" });
  grant.addOIDCScope("openid profile groups");
  return { login: { accountId: choice }, consent: { grantId: await grant.save() } };
}

provider.use(async (context, next) => {
  if (!context.path.startsWith("/interaction/")) return next();
  const { req, res, query } = context;
  if (query.choice)
    return context.redirect(
      await provider.interactionResult(req, res, await resultOf(query.choice)),
    );
  const links = [...Object.keys(GROUPS), "Cancel"].map(
    (name) => `<a href="?choice=${name}">${name}</a>`,
  );
  context.body = `<link rel="icon" href="data:,">${links.join(" ")}`;
});

const [cert, key] = ["pem", "key"].map((extension) =>
  readFileSync(`${folder}/provider.${extension}`),
);
createServer({ cert, key }, provider.callback()).listen(port, "127.0.0.1", () =>
  console.log("listening"),
);
