"""Lives that a seed chooses. No choice depends on the run, so both programs get the same events."""

import random

from lifecycle.fixed import client_from_staging, form, recreate_servers
from lifecycle.layouts import Token, another, ansible, compose, join

EVENTS = 6
ZONES = 3


class SeededLife:
    def __init__(self, seed, life):
        self.life, self.random = life, random.Random(seed)
        self.servers = self.clients = self.staged = None

    def run(self):
        events = [self.reboot, self.power_cycle, self.outage, self.repeated_outages, self.new_address, self.image, self.recreate]
        events += [self.zone_outage, self.zone_partition, self.blackout, self.image_from_staging]
        self.staged = client_from_staging(self.life)
        size = {"servers": self.random.choice([3, 3, 5]), "clients": self.random.choice([2, 3])}
        if self.random.random() < 0.5:
            self.servers, self.clients = form(self.life, ansible, **size)
            Token(self.life).revoke()
        else:
            self.servers, self.clients = form(self.life, compose, **size, expecting=self.random.choice([1, 2, None, None]))
            events.append(self.recreate_all_servers)
        for event in self.random.choices(events, k=EVENTS):
            event()

    def any_host(self):
        return self.random.choice(self.servers + self.clients)

    def any_zone(self):
        """It has a minority of the servers."""
        zone = self.random.randrange(ZONES)
        return f"zone {zone + 1}", self.servers[zone::ZONES] + self.clients[zone::ZONES]

    def shuffled(self, hosts):
        return self.random.sample(hosts, len(hosts))

    def stop(self, host):
        """Returns how."""
        stop, how = self.random.choice([(self.life.shut_down, "shuts down"), (self.life.power_off, "loses power")])
        stop(host)
        return f"{host.name} {how}"

    def move(self, host):
        """Every retry_join follows, as it does with DNS names or configuration management."""
        host.address = next(self.life.addresses)
        join(self.servers + self.clients, self.servers)

    def reboot(self):
        self.life.shut_down(host := self.any_host())
        self.life.boot(host)
        self.life.serves(f"{host.name} reboots")

    def power_cycle(self):
        self.life.power_off(host := self.any_host())
        self.life.boot(host)
        self.life.serves(f"{host.name} loses power and boots")

    def outage(self, times=1):
        host = self.any_host()
        for _ in range(times):
            self.life.serves(self.stop(host))
            self.life.boot(host)
            self.life.serves(f"{host.name} boots")

    def repeated_outages(self):
        self.outage(times=4)

    def new_address(self):
        stopped = self.stop(host := self.any_host())
        self.move(host)
        self.life.boot(host)
        self.life.serves(f"{stopped} and boots with a new address")

    def boot_image_of(self, source, *others):
        self.clients.append(copy := another(self.life, f"client-{len(self.clients) + 1}", self.clients[0]))
        copy.install_image_of(source)
        self.life.boot(*others, copy)
        self.life.serves(f"{copy.name} boots from an image of {source.name}")

    def image(self):
        self.life.shut_down(source := self.random.choice(self.clients))
        self.boot_image_of(source, source)

    def image_from_staging(self):
        self.boot_image_of(self.staged)

    def recreate_all_servers(self):
        recreate_servers(self.life, *self.servers)

    def recreate(self):
        self.life.shut_down(host := self.any_host())
        host.erase()
        if moves := self.random.random() < 0.5:
            self.move(host)
        self.life.boot(host)
        self.life.serves(f"{host.name} is recreated empty{' with a new address' if moves else ''}")

    def zone_outage(self):
        zone, hosts = self.any_zone()
        self.life.power_off(*hosts)
        self.life.serves(f"{zone} loses power")
        self.life.boot(*self.shuffled(hosts))
        self.life.serves(f"{zone} boots")

    def zone_partition(self):
        zone, hosts = self.any_zone()
        self.life.isolate(*hosts)
        self.life.serves(f"{zone} is cut off")
        self.life.reconnect()
        self.life.serves(f"{zone} is reconnected")

    def blackout(self):
        self.life.power_off(*self.servers, *self.clients)
        self.life.boot(*self.shuffled(self.servers + self.clients))
        self.life.serves("all hosts lose power and boot")
