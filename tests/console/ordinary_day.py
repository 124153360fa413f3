"""An invented day, to test the charts and forecasts: no test runs for a day."""

# Answers the calls for the figures of the last day with invented ones, until the page is loaded again.
ORDINARY_DAY = """
const now = Math.floor(Date.now() / 1000), DAY = 86400;
// Clients served a second by both servers, by the hour.
const HOURS = [20, 17, 14, 13, 13, 15, 20, 27, 31, 32, 32, 33, 34, 34, 35, 36, 39, 44, 50, 55, 57, 51, 39, 27];
const interval = (server, position) => {
  const at = (Math.floor(now / 300) - 287 + position) * 300, hour = at / 3600 % 24, before = Math.floor(hour);
  const clients = HOURS[before] + (HOURS[(before + 1) % 24] - HOURS[before]) * (hour - before) + Math.sin(position ** 2 * .37) + Math.sin(position * .61);
  const served = Math.round(clients * 300 * (server === 1 ? .52 : .48));
  return { at, seconds: 300, served, offered: Math.round(served / 19), refused: position % 7 ? 0 : 2, unserved: position % 5 ? 0 : 1, reply_seconds: .002 + clients / 20000 + (position % 97 ? 0 : .002) };
};
const pools = [
  ["harbour", "100.70.0.0/17", "100.70.0.10-100.70.63.250", 16369, 1463, 26], ["old town", "100.70.128.0/17", "100.70.128.10-100.70.255.250", 32753, 4923, 18],
  ["westfield", "100.71.0.0/16", "100.71.0.10-100.71.255.250", 65521, 7309, 9], ["lakes", "100.72.0.0/16", "100.72.0.10-100.72.255.250", 65521, 19754, 14],
  ["modems", "10.64.0.0/14", "10.64.0.10-10.67.255.250", 262129, 79719, 41], ["business", "203.0.113.0/24", "203.0.113.20-203.0.113.200", 181, 33, 0],
].map(([network, subnet, range, size, free, growth], row) => ({
  vpn: null, network, subnet, range, size, free, growth, full_at: growth ? now + Math.round(free / growth * DAY) : null,
  day: [...Array(24).keys()].map(hour => Math.round(free * (1 + .12 * Math.sin((hour + row) / 3.8)) + growth * (23 - hour) / 24)),
}));
const answers = {
  "v1/series": { items: [1, 2].map(member => ({ member, intervals: [...Array(288).keys()].map(position => interval(member, position)) })), next: null },
  "v1/pools": { items: pools, next: null, total: pools.length },
};
const call = window.fetch;
window.fetch = (path, options) => {
  const answer = answers[path.split("?")[0]];
  return answer ? Promise.resolve(new Response(JSON.stringify(answer))) : call(path, options);
};
location.hash = "cluster";
setTimeout(() => { location.hash = "now"; }, 100);
"""
