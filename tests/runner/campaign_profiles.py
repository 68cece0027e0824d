"""The kinds of simulated clusters that campaign.py runs, and how many of its seeds each gets."""

SYSTEM = "catamaran_sim_run"
MIRROR = "catamaran_mirror_sim"
# The command, and its percentage of the seeds. 10,000 seeds take about 50 minutes of one core.
PROFILES = {
    f"{SYSTEM} --brokers=1": 4,
    f"{SYSTEM} --brokers=3": 12,
    f"{SYSTEM} --brokers=4 --moves": 5,
    f"{SYSTEM} --brokers=5": 3,
    f"{SYSTEM} --brokers=5 --moves": 3,
    f"{SYSTEM} --transactions --brokers=1": 3,
    f"{SYSTEM} --transactions --brokers=3": 7,
    f"{SYSTEM} --transactions --brokers=4 --moves": 2,
    f"{SYSTEM} --transactions --brokers=5": 1,
    f"{SYSTEM} --queues --brokers=1": 2,
    f"{SYSTEM} --queues --brokers=3": 6,
    f"{SYSTEM} --queues --brokers=4 --moves": 2,
    f"{SYSTEM} --jobs --brokers=3": 5,
    f"{SYSTEM} --jobs --brokers=5 --moves": 1,
    f"{SYSTEM} --tables --brokers=1": 2,
    f"{SYSTEM} --tables --brokers=3": 9,
    f"{SYSTEM} --tables --brokers=4 --moves": 2,
    f"{SYSTEM} --tables --brokers=5 --moves": 2,
    f"{SYSTEM} --tier --brokers=1": 3,
    f"{SYSTEM} --tier --brokers=3": 4,
    f"{SYSTEM} --tier --brokers=4 --moves": 2,
    f"{SYSTEM} --tier --transactions --brokers=3": 2,
    f"{SYSTEM} --tier --queues --brokers=4 --moves": 2,
    f"{SYSTEM} --tier --jobs --brokers=3": 2,
    f"{MIRROR} --source=1 --target=1": 3,
    f"{MIRROR} --source=3 --target=3": 3,
    f"{MIRROR} --source=4 --target=4": 2,
    f"{MIRROR} --back --source=1 --target=1": 2,
    f"{MIRROR} --back --source=3 --target=1": 2,
    f"{MIRROR} --back --source=3 --target=3": 2,
}


def in_turns(count: int) -> list[str]:
    """So many profiles, each as often as its percentage says. Every profile has a turn before any has its second."""
    turns = dict.fromkeys(PROFILES, 0)
    chosen = []
    for _ in range(count):
        profile = min(PROFILES, key=lambda each: turns[each] / PROFILES[each])
        turns[profile] += 1
        chosen.append(profile)
    return chosen
