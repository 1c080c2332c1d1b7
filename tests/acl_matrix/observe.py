"""Runs every case with every token at a server and a client."""

import collections
import contextlib
import time
import uuid

from acl_matrix.cluster import TIMEOUT, Agent
from acl_matrix.outcome import dns_outcome, http_outcome
from acl_matrix.read_cases import READS
from acl_matrix.seed import create_tokens, seed
from acl_matrix.tokens import REVOKED, TOKENS, fixed_id
from acl_matrix.write_cases import LEAVE, WRITES
from support.agent import wait_for

CASES = READS + WRITES


def run_case(agent, case, tokens, variables):
    is_prepared = False
    for token in tokens:
        if case.prepare and not is_prepared:
            variables = variables | (case.prepare(agent) or {})
        if case.is_dns:
            outcome = dns_outcome(agent, case, token)
        else:
            outcome = http_outcome(agent, case, token, variables | {"node": agent.node, "unique": uuid.uuid4().hex})
        is_prepared = outcome.startswith(("403", "409"))
        if case is LEAVE and outcome == "200":
            agent.restart_after_leave()
        yield (token, agent.role), outcome


def revoke(server, client, expires_at):
    """Both tokens are used until they are revoked, so that the agents have them cached."""

    def statuses(token):
        return {agent.attempt("GET", "/v1/agent/self", token=token).status for agent in (server, client)}

    assert statuses("deleted") == {200}
    server.manage("DELETE", f"/v1/acl/token/{fixed_id('deleted')}")
    wait_for(lambda: statuses("expired") and time.time() > expires_at, 2 * TIMEOUT, every=0.2, what="the expiration time")
    wait_for(lambda: statuses("deleted") == {403}, TIMEOUT, what="the refusal of the deleted token")


def observe(binary, cases):
    """{case name: {(token, role): outcome}}"""
    table = collections.defaultdict(dict)
    with contextlib.ExitStack() as stack:

        def start(*arguments):
            agent = stack.enter_context(contextlib.closing(Agent(binary, *arguments)))
            stack.push(lambda failure, *_: failure and print(f"-- {agent.role}", *agent.log_text().splitlines()[-30:], sep="\n"))
            agent.wait_for_leader()
            return agent

        def run(tokens):
            for case in cases:
                for agent in (client, server):
                    try:
                        table[case.name].update(run_case(agent, case, tokens, variables))
                    except Exception as error:
                        error.add_note(f"in {case.name} at the {agent.role}")
                        raise

        server = start("s1")
        # Consul's first interval has a gauge of NaN, which it cannot encode for up to 20 s.
        wait_for(lambda: server.attempt("GET", "/v1/agent/metrics").status == 200, TIMEOUT, every=0.2, what="the metrics")
        expires_at = create_tokens(server)
        client = start("c1", server)
        variables = seed(server, client)
        run([token for token in TOKENS if token not in REVOKED])
        # The server has left and restarted, and does not rejoin by itself.
        server.manage("PUT", f"/v1/agent/join/{client.gossip_address}")
        client.wait_for_leader()
        revoke(server, client, expires_at)
        run(REVOKED)
    return dict(table)
