# Frontdesk in production on one machine. The second command shows the set-up link.
#   DOMAIN=support.shop.example docker compose up --build --detach
#   DOMAIN=support.shop.example docker compose logs frontdesk
# The handbook has the details: services/docs/operate/one-machine.md.

services:
  frontdesk:
    build: .
    image: frontdesk:local
    command: [serve, --domain, "${DOMAIN:?set it to a name such as support.shop.example}", --data, /data, --listen, "0.0.0.0:8443"]
    ports: ["443:8443"]
    volumes: ["data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    tmpfs: ["/tmp:mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits: { nofile: 131072 }

volumes:
  data:
