# The members of one cluster. Each host's name becomes the name of its member.
leasehold:
  vars:
    # Files on the Ansible controller. The secret may be encrypted with ansible-vault.
    leasehold_package: "{{ inventory_dir }}/leasehold.deb"
    leasehold_secret: "{{ inventory_dir }}/cluster.secret"
    leasehold_network: "{{ inventory_dir }}/network.toml"
    # Links with clients that do not come through a relay agent.
    leasehold_interfaces: [eth1]
  hosts:
    dhcp-a:
      leasehold_address: 192.0.2.1
    dhcp-b:
      leasehold_address: 192.0.2.2
    witness:
      leasehold_address: 192.0.2.3
      leasehold_role: witness
