/** The RabbitMQ commands that Warren does not support, each with an explanation or an alternative. */

const BY_ERLANG = 'It is specific to the Erlang runtime, which Warren does not use.'
const PLUGINS = "It belongs to rabbitmq-plugins: 'ctl rabbitmq-plugins COMMAND'."

const ABSENT: readonly (readonly [names: string, instead: string])[] = [
  ['set_stream_retention_policy', 'Use set_policy with the keys max-age and max-length-bytes.'],
  ['metadata_store_status', "Use 'ctl cluster' to see the metadata leader and the state of each member."],
  [
    'activate_free_disk_space_monitoring deactivate_free_disk_space_monitoring',
    'Free disk space is always monitored. Use set_disk_free_limit to change the threshold.',
  ],
  ['force_checkpoint', 'Quorum queues need no checkpoints in Warren.'],
  ['message_size_stats', 'Use list_queues with the columns messages and message_bytes.'],
  [
    'check_if_cluster_has_classic_queue_mirroring_policy list_policies_with_classic_queue_mirroring list_operator_policies_with_classic_queue_mirroring remove_classic_queue_mirroring_from_policies',
    'Warren keeps supporting mirrored queues, so their policies do not have to be removed.',
  ],
  ['enable disable is_enabled directories list set', PLUGINS],
  ['eval_file exec encode decode schema_info observer remote_shell', BY_ERLANG],
  ['erlang_version runtime_thread_stats maybe_stuck', BY_ERLANG],
  ['list_ciphers list_hashes', BY_ERLANG],
  ['discover_peers', 'A new node discovers its peers automatically and logs the result.'],
  ['resolver_info', 'Use resolve_hostname to test name resolution.'],
  ['erlang_cookie_sources', 'Use erlang_cookie_hash to compare cookies.'],
  ['consume_event_stream', 'Use log_tail_stream to follow the log of a node.'],
  [
    'enable_auth_attempt_source_tracking disable_auth_attempt_source_tracking',
    'Failed authentication attempts are logged with their source.',
  ],
  ['list_policies_that_match', 'Use list_queues or list_exchanges with the column policy.'],
  ['reset_stats_db', 'Each node keeps its own statistics and resets them when it restarts.'],
]

const INSTEAD: ReadonlyMap<string, string> = new Map(
  ABSENT.flatMap(([names, instead]) => names.split(' ').map((name) => [name, instead] as const)),
)

/** Undefined for any other command. */
export function insteadOf(command: string): string | undefined {
  return INSTEAD.get(command)
}
