// The intended differences between Warren's command line and RabbitMQ's. Any other difference fails the tests.
// packages/docs/compatibility.md lists each `why`, which a test checks.
import type { CommandDifference } from './differences.ts'
import type { Release } from './recorded.ts'

export interface CommandDeviation {
  readonly why: string
  readonly line: RegExp
  /** Absent: the exit code, the output and the errors may all differ. */
  readonly at?: readonly CommandDifference['at'][]
  /** Absent: any release. */
  readonly release?: Release
}

/** The manual summarises the differences that change no result. A comment above each entry has the detail. */
const WORDING = 'Some banners, progress messages and error texts are worded differently.'
const ORDER = 'Nodes, limits and tags may be listed in another order or notation.'

const OUTPUT = ['output'] as const
const ERRORS = ['errors'] as const
const TEXTS = ['output', 'errors'] as const

const FROM_ANY_RELEASE: readonly CommandDeviation[] = [
  {
    why: 'Commands for the Erlang runtime, its database and encrypted values are refused, with a pointer to the alternative.',
    line: /-diagnostics (?:erlang_version|resolver_info|erlang_cookie_sources|discover_peers|runtime_thread_stats|maybe_stuck|schema_info|consume_event_stream)|(?:en|dis)able_auth_attempt_source_tracking|ctl (?:list_ciphers|list_hashes|encode|decode|exec|eval_file)/,
  },
  { why: '`eval` supports only a fixed set of expressions.', line: /eval '1 \+'/ },
  {
    why: 'Every program name accepts every command, except that `rabbitmq-plugins` has its own commands.',
    line: /-(?:queues|upgrade|plugins) list_queues/,
  },
  {
    why: '`status` and `memory_breakdown` both accept the units mib, gib, tb and tib.',
    line: /(?:status|memory_breakdown) --unit bogus/,
    at: ERRORS,
  },
  // `--version` together with other options is reported as an invalid option.
  { why: WORDING, line: /--version/, at: ERRORS },
  // `change_cluster_node_type` names the queues that it deletes on standard error.
  { why: WORDING, line: /-n node3 change_cluster_node_type ram$/, at: ERRORS, release: '3.10' },
  // `forget_cluster_node` warns on standard error about a node that may still be running.
  { why: WORDING, line: /forget_cluster_node node3$/, at: ERRORS, release: '3.10' },
  // `ping` does not mention epmd.
  { why: WORDING, line: / ping/, at: OUTPUT },
  {
    why: "Status, environment, memory, log, TLS and feature flag reports describe Warren's own components.",
    line: /(?:ctl (?:-n \w+ )?(?:status|cluster_status|environment|report|list_feature_flags)|-diagnostics (?:memory_breakdown|os_env|command_line_arguments|list_network_interfaces|tls_versions|cipher_suites|certificates|erlang_cookie_hash|log_location|log_tail|log_tail_stream))\b/,
    at: OUTPUT,
  },
  {
    why: "Listener reports show Warren's own listeners.",
    line: /-diagnostics (?:listeners|check_port_connectivity|check_port_listener|check_protocol_listener)/,
    at: TEXTS,
  },
  { why: 'Health checks in JSON include the node name and a message.', line: /check_\w+ --formatter json/, at: OUTPUT },
  // Nodes may be listed in a different order.
  { why: ORDER, line: /cluster_nodes\(running\)|cluster_state/, at: OUTPUT },
  // Errors in regular expressions are worded differently.
  { why: WORDING, line: /set_(?:topic_)?permissions .*'\*'|set_policy broken '\('/, at: ERRORS },
  { why: '`list_user_limits` without a user lists all users, not guest.', line: /list_user_limits$/, at: OUTPUT },
  // `list_vhost_limits` shows limits in the order in which they were set.
  { why: ORDER, line: /list_vhost_limits/, at: OUTPUT },
  { why: '`list_global_parameters` omits the cluster name and id.', line: /list_global_parameters/, at: OUTPUT },
  // `set_user_limits` reports invalid limits like `set_vhost_limits`.
  { why: WORDING, line: /set_user_limits bob/, at: ERRORS },
  { why: 'An unknown default queue type is a bad argument (exit code 65).', line: /--default-queue-type bananas/ },
  {
    why: '`trace_on` and `trace_off` warn of a virtual host that does not exist.',
    line: /trace_on -p nope/,
    at: TEXTS,
  },
  { why: '`export_definitions` writes only JSON.', line: /--format bananas/, at: ERRORS },
  // `list_vhosts` shows all tags in the same notation.
  { why: ORDER, line: /list_vhosts name description tags$/, at: OUTPUT },
  // `set_log_level` prints its banner before it refuses an unknown level.
  { why: WORDING, line: /set_log_level loud/, at: OUTPUT },
  { why: '`federation_status` prints nothing if there are no links.', line: /federation_status/, at: OUTPUT },
  { why: '`post_upgrade` does not list the leaders that it moved.', line: /post_upgrade/, at: OUTPUT },
  // `drain` prints no banner for an unreachable node.
  { why: WORDING, line: /nobody@localhost drain/, at: OUTPUT },
  {
    why: '`forget_cluster_node --offline` on a running node exits with 69 instead of 64.',
    line: /forget_cluster_node node3 --offline/,
  },
  // `start_app` reports the cause of a failure without Erlang terms around it.
  { why: WORDING, line: /node3 start_app/, at: ERRORS },
  { why: '`import_definitions` returns only when the import is complete.', line: /import_definitions/, at: OUTPUT },
  { why: '`list_queues leader` shows the leader of classic queues too.', line: /list_queues name leader/, at: OUTPUT },
  // An invalid option is named by its short form.
  { why: WORDING, line: /--timeout soon/, at: ERRORS },
  { why: "`quorum_status` shows the indexes of Warren's own log.", line: /quorum_status ledger/, at: OUTPUT },
  { why: '`rebalance` may place leaders differently.', line: /rebalance /, at: OUTPUT },
  { why: '`rebalance` warns of missing replicas.', line: /rebalance all$|post_upgrade/, at: ERRORS },
  {
    why: '`rabbitmq-plugins` lists the built-in plugins, which need no restart.',
    line: /^(?:4\.2: )?rabbitmq-plugins/,
    at: TEXTS,
  },
]

const FROM_3_10: readonly CommandDeviation[] = [
  // `rebalance` also offers the type stream, as in RabbitMQ 4.
  { why: WORDING, line: /rebalance bananas/, at: ERRORS },
  { why: '`join_cluster` works on a running node.', line: /^rabbitmqctl -n node3 join_cluster node1$/ },
]

const FROM_4_2: readonly CommandDeviation[] = [
  {
    why: 'Mirrored queues are supported, with their policy keys, columns, synchronisation commands and checks.',
    line: /ha-all|sync_queue|slave_pids|mirror_sync_critical|await_online_synchronized_mirror|rebalance (?:classic|bananas)|list_policies$/,
  },
  { why: 'Ram nodes are supported.', line: /change_cluster_node_type (?:ram|disc)|join_cluster --ram/ },
  {
    why: '`update_cluster_nodes`, `rename_cluster_node`, `node_health_check` and `hipe_compile` behave as in 3.10.',
    line: /update_cluster_nodes (?:node1|nobody)|rename_cluster_node node3 rabbit4|node_health_check|hipe_compile/,
  },
  { why: '`list_deprecated_features` lists nothing.', line: /list_deprecated_features/, at: OUTPUT },
  {
    why: '`metadata_store_status` and the commands that switch disk monitoring on and off are refused.',
    line: /metadata_store_status|activate_free_disk_space_monitoring/,
  },
  {
    why: 'Deleting an unknown user, or clearing permissions of an unknown user or virtual host, fails as in 3.10; 4.2 succeeds.',
    line: /clear_(?:topic_)?permissions (?:nobody|-p \/nope)|delete_user eve/,
  },
  {
    why: 'An unknown queue or stream fails with exit code 69 as in 3.10; 4.2 uses 65.',
    line: /(?:purge_queue|quorum_status|_member) no\.such\.queue/,
    at: ['exit code', 'errors'],
  },
  {
    why: '`delete_queue` fails with exit code 64 as in 3.10 if the queue is in use or not empty; 4.2 uses 69.',
    line: /delete_queue \w+ --if-empty/,
    at: ['exit code', 'errors'],
  },
  {
    why: 'For a node that is unknown or down, `add_member` exits with 69 and `grow` reports each queue, as in 3.10; 4.2 exits with 64.',
    line: /add_member ledger (?:nobody|node3)|grow nobody/,
  },
  {
    why: 'Changing the type of a node deletes the queues that only that node held; 4.2 cannot change the type.',
    line: /(?:purge|delete)_queue far/,
  },
  {
    why: 'A forgotten node must be reset before it starts again, as in 3.10; 4.2 resets it automatically.',
    line: /^rabbitmqctl -n node3 (?:start_app|force_reset)$/,
  },
  // Banners and messages that 4.2 has reworded keep the wording of 3.10.
  {
    why: WORDING,
    line: /check_certificate_expiration|check_if_node_is_quorum_critical|await_online_quorum_plus_one|node3 join_cluster node1$/,
    at: TEXTS,
  },
  // Error texts that 4.2 has reworded keep the wording of 3.10.
  {
    why: WORDING,
    line: /nonsense$|team rabbits|--apply-to bananas|delete_queue |delete_member orders|delete_shovel|forget_cluster_node|join_cluster nobody/,
    at: ERRORS,
  },
  { why: '`list_users --formatter csv` works; 4.2.5 crashes.', line: /list_users --formatter csv/ },
  {
    why: '`list_vhosts` leaves `default_queue_type` empty unless it was set for the virtual host.',
    line: /list_vhosts .*default_queue_type/,
    at: OUTPUT,
  },
  {
    why: '`list_queues arguments` does not add `x-queue-type` to classic queues.',
    line: /list_queues name type durable/,
    at: OUTPUT,
  },
  {
    why: 'The exchange `amq.rabbitmq.log` is created only by `log.exchange = true` or an imported binding.',
    line: /list_exchanges/,
    at: OUTPUT,
  },
]

export const COMMAND_DEVIATIONS: readonly CommandDeviation[] = [
  ...FROM_ANY_RELEASE,
  ...FROM_3_10.map((deviation) => ({ ...deviation, release: '3.10' as const })),
  ...FROM_4_2.map((deviation) => ({ ...deviation, release: '4.2' as const })),
]

export function unmeantDifferences(found: readonly CommandDifference[]): readonly CommandDifference[] {
  return found.filter((one) => !COMMAND_DEVIATIONS.some((deviation) => isMeantBy(deviation, one)))
}

export function isMeantBy({ line, at, release }: CommandDeviation, difference: CommandDifference): boolean {
  return (
    (release === undefined || release === difference.release) &&
    line.test(difference.line) &&
    (at === undefined || at.includes(difference.at))
  )
}
