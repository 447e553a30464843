# Both sites' networks on one machine. Silos have fixed addresses below .128; Docker assigns the rest dynamically. An .env from an earlier version
# does not set these ranges, so its networks stay as they are: to change a network, Compose stops all its containers.
networks:
  site-a:
    ipam: { config: [{ subnet: 172.30.1.0/24, ip_range: "${FREE_ADDRESSES_A:-}" }] }
  site-b:
    ipam: { config: [{ subnet: 172.30.2.0/24, ip_range: "${FREE_ADDRESSES_B:-}" }] }
  intersite:
