"""Machines on one switch. Each is a network namespace inside the one of `run.sh`."""

import contextlib
import os
import signal

from deployments import run, wait_until

OWN_ADDRESS = "10.77.0.1"


def run_ip(arguments):
    return run("ip", *arguments.split()).stdout


def create_switch():
    run_ip("link add name switch address 02:00:00:00:00:01 up type bridge")
    run_ip(f"address add {OWN_ADDRESS}/24 dev switch")


class Machine:
    def __init__(self, number):
        self.name = f"machine{number}"
        self.address = f"10.77.0.{number}"
        hardware = f"02:00:00:00:00:{number:02x}"

        run_ip(f"netns add {self.name}")
        run_ip(f"link add name {self.name} up type veth peer name eth0 netns {self.name}")
        run_ip(f"-n {self.name} link set eth0 address {hardware} up")
        run_ip(f"-n {self.name} link set lo up")
        run_ip(f"-n {self.name} address add {self.address}/24 dev eth0")
        # Otherwise a failed ARP request would tell the sender that the machine is gone.
        run_ip(f"neighbour add {self.address} lladdr {hardware} dev switch nud permanent")
        self.pass_packets()

    def drop_packets(self):
        run_ip(f"link set {self.name} nomaster")

    def pass_packets(self):
        run_ip(f"link set {self.name} master switch")

    def list_processes(self):
        return [int(pid) for pid in run_ip(f"netns pids {self.name}").split()]

    def kill_processes(self):
        def are_all_gone():
            processes = self.list_processes()
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not processes

        wait_until(f"the processes of {self.name} end", are_all_gone)
