"""Enforces the cluster's NetworkPolicies with nftables, because the bridge plugin does not.

A stand-in for Calico or Cilium: IPv4, no endPort, no `except`. It watches the API server, so a new
pod is known a moment after it has its address. Until then its packets pass.
Refused packets are counted: `nft list set ip refused seen`.
"""
import json, ssl, subprocess, sys, threading, time, urllib.request

state, node, pod_net = sys.argv[1:4]
tls = ssl.create_default_context(cafile=state + "/ca.crt")
tls.load_cert_chain(state + "/admin.crt", state + "/admin.key")
known = {"api/v1/pods": {}, "api/v1/namespaces": {}, "apis/networking.k8s.io/v1/networkpolicies": {}}
changed = threading.Event()


def watch(path):
    while True:
        try:
            known[path].clear()
            for line in urllib.request.urlopen(f"https://{node}:6443/{path}?watch=1&resourceVersion=0&timeoutSeconds=86400", context=tls):
                event = json.loads(line)
                uid = event["object"]["metadata"]["uid"]
                known[path][uid] = event["object"]
                if event["type"] == "DELETED":
                    del known[path][uid]
                changed.set()
        except Exception as error:
            print(path, error, flush=True)
        time.sleep(1)


def matches(selector, thing):
    labels = thing["metadata"].get("labels", {})
    tests = {"In": lambda e: labels.get(e["key"]) in e["values"], "NotIn": lambda e: labels.get(e["key"]) not in e["values"],
             "Exists": lambda e: e["key"] in labels, "DoesNotExist": lambda e: e["key"] not in labels}
    return (selector.get("matchLabels", {}).items() <= labels.items()
            and all(tests[e["operator"]](e) for e in selector.get("matchExpressions", [])))


def port_rules(rule, server):
    if not rule.get("ports"):
        yield ""
    for each in rule.get("ports", []):
        port, protocol = each.get("port"), each["protocol"].lower()
        if isinstance(port, str):
            containers = server["spec"]["containers"] if server else []
            for named in (p for c in containers for p in c.get("ports", []) if p.get("name") == port):
                yield f"{protocol} dport {named['containerPort']}"
        else:
            yield f"{protocol} dport {port}" if port else f"meta l4proto {protocol}"


def rules(direction, pods, namespaces, policies):
    incoming = direction == "Ingress"
    own, other = ("daddr", "saddr") if incoming else ("saddr", "daddr")
    addresses = ", ".join(sorted({p["status"]["podIP"] for p in pods} | {node}))
    for end in (own, other):
        yield f"ip {end} {pod_net} ip {end} != {{ {addresses} }} return"
    for pod in pods:
        home, me = pod["metadata"]["namespace"], f"ip {own} {pod['status']['podIP']}"
        mine = [p["spec"] for p in policies if p["metadata"]["namespace"] == home
                and direction in p["spec"]["policyTypes"] and matches(p["spec"]["podSelector"], pod)]
        if not mine:
            yield f"{me} return"
        for rule in (r for spec in mine for r in spec.get(direction.lower(), [])):
            peers = []
            for peer in rule.get("from" if incoming else "to") or [{"ipBlock": {"cidr": "0.0.0.0/0"}}]:
                if "ipBlock" in peer:
                    peers.append((peer["ipBlock"]["cidr"], None))
                    continue
                places = ({n["metadata"]["name"] for n in namespaces if matches(peer["namespaceSelector"], n)}
                          if "namespaceSelector" in peer else {home})
                peers += [(p["status"]["podIP"], p) for p in pods
                          if p["metadata"]["namespace"] in places and matches(peer.get("podSelector", {}), p)]
            by_port = {}
            for address, peer_pod in peers:
                for port in port_rules(rule, pod if incoming else peer_pod):
                    by_port.setdefault(port, set()).add(address)
            for port, addresses in by_port.items():
                yield f"{me} ip {other} {{ {', '.join(sorted(addresses))} }} {port} return"
    yield f"ip {own} {pod_net} meta l4proto {{ tcp, udp }} update @seen {{ ip saddr . ip daddr . th dport counter }} drop"


def nft(text):
    subprocess.run(["nft", "-f", "-"], input=text, text=True)


nft("""table ip refused {
  set seen { typeof ip saddr . ip daddr . th dport; flags dynamic,timeout; timeout 30m; size 4096; }
  chain Ingress { }
  chain Egress { }
  chain between { type filter hook forward priority 0; ct state established,related accept; jump Egress; jump Ingress; }
  chain to_node { type filter hook input priority 0; ct state established,related accept; iifname "pods0" jump Egress; }
}""")
for path in known:
    threading.Thread(target=watch, args=(path,), daemon=True).start()
applied = None
while changed.wait():
    time.sleep(0.05)
    changed.clear()
    pods, namespaces, policies = (list(each.values()) for each in known.values())
    pods = [p for p in pods if p["status"].get("podIP") and p["status"]["phase"] in ("Pending", "Running")]
    text = "".join(f"flush chain ip refused {d}\n" + "".join(f"add rule ip refused {d} {r}\n" for r in rules(d, pods, namespaces, policies))
                   for d in ("Ingress", "Egress"))
    if text != applied:
        nft(text)
        applied = text
