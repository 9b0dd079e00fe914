/** The feature flags that each release has added, oldest first. test/sim/upgrade.test.ts compares them with the history. */
const ADDED_FLAGS = {
  '0.1.0': [
    'changed_queues',
    'cluster_member_rename',
    'deduplication_exchange',
    'delayed_exchange',
    'delayed_retry',
    'dropped_retention',
    'exchange_types',
    'federation',
    'fenced_deletions',
    'forced_lineage',
    'look_around',
    'maintenance_mode_status',
    'merged_definitions',
    'message_groups',
    'message_traces',
    'mirrored_queues',
    'newer_policies',
    'operator_policies',
    'parameters',
    'policies',
    'queue_declarers',
    'quorum_queue',
    'replica_succession',
    'rescued_messages',
    'seen_changes',
    'shovels',
  ],
  '0.2.0': [
    'exchange_declarers',
    'failure_domains',
    'message_group_policy',
    'mqtt_sessions',
    'online_backup',
    'portable_queue_changes',
    'protocol_extensions',
    'rabbitmq_4_definitions',
    'streams',
    'transactional_exchange',
  ],
  '0.3.0': [
    'amqp10_shovels',
    'atomic_commits',
    'atomic_group_commits',
    'exact_limits',
    'full_disk_tolerance',
    'message_selectors',
    'migration_losses',
    'mqtt_exact_routing',
    'mqtt_long_topics',
    'mqtt_will_fencing',
    'queue_maintenance',
    'rabbitmq_4_policy_matching',
    'shovel_progress',
    'stream_salvage_deduplication',
    'super_stream_bindings',
  ],
  '0.4.0': ['warren_0.4.0'],
  '0.5.0': ['warren_0.5.0'],
  '0.6.0': ['warren_0.6.0'],
  '0.7.0': ['warren_0.7.0'],
} as const

export type Release = keyof typeof ADDED_FLAGS

export const FLAG_RELEASES = Object.keys(ADDED_FLAGS) as readonly Release[]

/** The flags of a cluster that this release has founded. */
export function flagsOfRelease(release: Release): readonly string[] {
  return FLAG_RELEASES.slice(0, FLAG_RELEASES.indexOf(release) + 1).flatMap((each) => ADDED_FLAGS[each])
}
