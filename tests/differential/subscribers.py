"""The subscribers of a generated DHCPv4 configuration. Each has a port and a modem, which option 82 identifies."""

from dataclasses import dataclass

from dhcp_codec import add_options, tagged
from packets import Client

# Unlike the other subnets, it is a /22, with room for two addresses per subscriber.
SUBNET = "10.8.0"
# Importers may choose a representation by the number of subscribers.
COUNTS = [2, 3, 6, 12, 12, 30, 70, 270, 270]
CIRCUIT_ID, REMOTE_ID = 1, 2


def sub_option(client: Client, code: int) -> bytes | None:
    return add_options({}, client.options.get(82, b"")).get(code)


@dataclass(frozen=True)
class Subscriber:
    number: int
    is_binary: bool

    @property
    def name(self) -> str:
        return f"s{self.number}"

    @property
    def address(self) -> str:
        return self.own_range(1)[0]

    def own_range(self, size: int) -> tuple[str, str]:
        high, low = divmod(2 * self.number, 250)
        return f"10.8.{1 + high}.{1 + low}", f"10.8.{1 + high}.{low + size}"

    @property
    def user_class(self) -> bytes:
        return f"customer{self.number:04}".encode()

    @property
    def modem(self) -> bytes:
        return b"\2\xcc\0\0" + self.number.to_bytes(2)

    def circuit(self, service: int = 1) -> bytes:
        """The first part is the service, which a key may ignore. A binary ID ends with the VLAN and the port."""
        if self.is_binary:
            return bytes([service, 4]) + (20 + self.number // 24).to_bytes(2) + (self.number % 24).to_bytes(2)
        return f"v{service}/ONT{self.number:04}".encode()

    def relay_information(self, service: int = 1) -> bytes:
        return tagged(CIRCUIT_ID, self.circuit(service)) + tagged(REMOTE_ID, self.modem)

    @property
    def sample(self) -> Client:
        """Returns the modem as a client."""
        return Client(self.modem.hex(":"), None, {82: self.relay_information()})
