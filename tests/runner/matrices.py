"""The long series of tests. The stage `matrices` runs them, and the stage `test` leaves them out.

Each subject keeps a quicker test in the stage `test`. The names are those of ctest.
As a program, it prints a pattern for them.
"""

import re

MATRICES = {
    "damaged files": [
        "cluster_damage_matrix_test.Killed", "cluster_damage_matrix_test.KilledWithJournal",
        "cluster_damage_matrix_test.Stopped", "cluster_damage_cases_test.Holes", "cluster_warnings_test.Losses"
    ],
    "health's advice": [
        "cluster_advice_test.Bucket", "cluster_advice_test.Brokers", "cluster_advice_test.Damage",
        "cluster_advice_test.Work"
    ],
    "faults under load": ["fault_storm_check", "slow_disk_check", "stuck_follower_check", "kafka_broker_kill"],
    "crash points and seeds": [
        "raft_test.StoreCrashTest", "raft_test.StoreFaultTest", "sim_test.Seed/ConsumeSeedTest",
        "sim_test.Victim/ConsumeFaultTest"
    ],
    "rights and limits": [
        "cluster_access_test", "cluster_neighbour_test", "kafka_bad_input_check", "never_reads_check"
    ],
    "pages of the console": ["console_browser_test", "console_browser_login_test", "console_browser_mirror_test"],
    "other implementations": [
        "kafka_java_queues", "kafka_java_transactions", "schema_avro_java", "json_schema_soundness_test",
        "json_schema_validation_test", "recipes_cold_path"
    ],
    "ways to install": ["deploy_image_test", "deploy_lifecycle_test", "packages_installed_client"],
}
NAMES = [name for names in MATRICES.values() for name in names]

if __name__ == "__main__":
    print(f"^({'|'.join(map(re.escape, NAMES))})$")
