import { card } from "../../components/layout.js";
import { table } from "../../components/table.js";
import { badge, mono, timestamp } from "../../components/text.js";
import { capitalize } from "../../lib/format.js";
import { memberName } from "../../lib/status.js";
import { DAY, date, now, relativeTime } from "../../lib/time.js";

const WARNING_SECONDS = 14 * DAY;

/** @param {Api["Certificate"]} certificate */
function validity({ end }) {
  if (end == null || end - now() > WARNING_SECONDS) return badge("good", "Valid");
  return end > now()
    ? badge("warning", `Expires ${relativeTime(end)}`)
    : badge("critical", "Expired");
}

/** @type {import("../../components/table.js").Column<Api["Certificate"]>[]} */
const COLUMNS = [
  { title: "Member", value: ({ member }) => memberName(member) },
  { title: "Port", value: ({ port }) => capitalize(port) },
  { title: "Status", cell: validity },
  { title: "Expires", cell: ({ end }) => (end == null ? "Never" : timestamp(end, date)) },
  { title: "Issuer", optional: true, value: ({ issuer }) => issuer },
  { title: "Source", optional: true, cell: ({ file }) => mono(file) ?? "Managed by the cluster" },
];

/** @param {Api["Cluster"]} cluster */
export const certificatesCard = ({ certificates }) =>
  certificates.length > 0 &&
  card({ title: "Certificates" }, table(certificates, { label: "Certificates", columns: COLUMNS }));
