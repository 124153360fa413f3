# Two servers and a witness on the link of eth1. See docs/operate/bootstrap.md.
# One host is a single point of failure: in production, run each service on its own host.

x-member: &member
  image: leasehold:0.4.0
  command: [serve]
  restart: always
  cap_add: [NET_RAW]
  stop_grace_period: 40s

x-settings: &settings
  LEASEHOLD_MEMBER__DATA_DIR: /var/lib/leasehold
  LEASEHOLD_PEER__LISTEN: 0.0.0.0:6747
  LEASEHOLD_BOOTSTRAP__MEMBERS: >-
    [{name = "dhcp-a", address = "dhcp-a:6747"},
    {name = "dhcp-b", address = "dhcp-b:6747"},
    {name = "witness", address = "witness:6747", role = "witness"}]
  LEASEHOLD_BOOTSTRAP__SECRET_FILE: /run/secrets/bootstrap
  # Only the first start sets CREATE=true, so lost volumes never lead to a second cluster.
  LEASEHOLD_BOOTSTRAP__CREATE: ${CREATE:-false}

services:
  dhcp-a:
    <<: *member
    hostname: dhcp-a
    environment:
      <<: *settings
      LEASEHOLD_MEMBER__NAME: dhcp-a
      LEASEHOLD_DHCP__LISTEN: '["192.0.2.1:67"]'
      LEASEHOLD_DHCP__SERVER_ID: 192.0.2.1
      LEASEHOLD_DHCP__INTERFACES: '["eth0"]'
      LEASEHOLD_BOOTSTRAP__NETWORK: /etc/leasehold/network.toml
    networks:
      clients: {ipv4_address: 192.0.2.1}
    volumes:
      - dhcp-a:/var/lib/leasehold
      - ./network.toml:/etc/leasehold/network.toml:ro
    secrets:
      - {source: cluster, target: bootstrap}

  dhcp-b:
    <<: *member
    hostname: dhcp-b
    environment:
      <<: *settings
      LEASEHOLD_MEMBER__NAME: dhcp-b
      LEASEHOLD_DHCP__LISTEN: '["192.0.2.2:67"]'
      LEASEHOLD_DHCP__SERVER_ID: 192.0.2.2
      LEASEHOLD_DHCP__INTERFACES: '["eth0"]'
      LEASEHOLD_BOOTSTRAP__NETWORK: /etc/leasehold/network.toml
    networks:
      clients: {ipv4_address: 192.0.2.2}
    volumes:
      - dhcp-b:/var/lib/leasehold
      - ./network.toml:/etc/leasehold/network.toml:ro
    secrets:
      - {source: cluster, target: bootstrap}

  witness:
    <<: *member
    hostname: witness
    environment:
      <<: *settings
      LEASEHOLD_MEMBER__NAME: witness
      LEASEHOLD_MEMBER__ROLE: witness
    networks:
      clients: {ipv4_address: 192.0.2.3}
    volumes:
      - witness:/var/lib/leasehold
    secrets:
      - {source: witness, target: bootstrap}

networks:
  clients:
    driver: macvlan
    driver_opts: {parent: eth1}
    ipam:
      config:
        - {subnet: 192.0.2.0/24, gateway: 192.0.2.254}

volumes:
  dhcp-a:
  dhcp-b:
  witness:

secrets:
  cluster: {file: ./cluster.secret}
  witness: {file: ./witness.secret}
