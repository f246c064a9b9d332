"""The fixed runs. Each is a command line of run.py."""

# The lanes run beside each other. Together they have every fault, and every limit but one,
# which takes too long. Ballast travels without a secret, because unoptimised encryption is slow.
CI = [
    [
        "1 plain old=0.4 data_dirs=2 durable=1 hidden=0.3 ids=fresh change_records=256 faults="
        "broken_route,partition+confirm_and_die+burst,freeze+kill,full_disk+restart,kill_all",
        "2 plain machines=2 workers=1 limit=ledger secret=0 faults=close_machine",
        "3 plain machines=2 workers=1 data_dirs=1 limit=deletes secret=0 faults=kill_machine",
        "10 plain ids=default faults=join_after_reload",
    ],
    [
        "4 plain network=ipv6 workers=1 durable=3 relaxed=1 limit=shared_keys faults="
        "one_way+crash_loop,move,restart_without_seeds",
        "5 plain machines=1 data_dirs=1 limit=ttl_keys secret=0 faults=close",
        "8 plain machines=2 workers=4 ids=fresh secret=0 faults=add_and_remove_secret,raise_limit",
    ],
    [
        "6 plain network=nat old=0.4 seeds_file=1 ids=default no_ring=0.3 faults="
        "throttle,freeze_machine,firewall+pause",
        "7 plain workers=1 data_dirs=2 limit=state_bytes secret=0 faults=restart,loss,close_all",
        "9 plain machines=2 workers=1 ids=default data_dirs=1 old=0.4 faults="
        "rotate_secret,roll_back_and_upgrade,restore_backup",
    ],
    [
        "11 plain machines=2 seeds=1 ids=fresh data_dirs=1 secret=0 faults=scripts,"
        "restart_only_seed,restore_live_copy,export_and_import,overlap_last_close,terminate_all",
        "12 plain workers=1 data_dirs=1 skew=-3 secret=0 faults="
        "silent_seed,full_link,clock_jump,clock_leap,slow_disk+terminate",
        "13 plain machines=2 workers=3 ids=fresh secret=0 faults="
        "freeze+linger,end_behind_partition",
    ],
]


def long_run(seed: int, seconds: int) -> str:
    """A run whose first workers live for the whole time, so that their leaks add up."""
    return f"{seed} plain data_dirs=2 durable=1 seconds={seconds}"
