/** The health checks of rabbitmq-diagnostics, and `report`. */

import { type Facts, factList, factText, isFacts } from '../output/facts.ts'
import { listenerText } from '../output/status-text.ts'
import { inSection, MONITORING, type SectionEntry } from '../spec/command-spec.ts'
import { listCommand, positiveInteger } from '../spec/spec-parts.ts'

const CHECK_TIMEOUT_SECONDS = 60
const HEALTH_CHECK_TIMEOUT_SECONDS = 70

export const HEALTH_SPECS = inSection(MONITORING, [
  facts({
    name: 'alarms',
    summary: 'Lists resource alarms (local or cluster-wide) in effect on the target node',
    banner: ({ node }) => `Asking node ${node} to report any known resource alarms ...`,
    text: alarmsText,
  }),
  check({
    name: 'check_alarms',
    summary: 'Exits with a non-zero code if the target node reports any alarms, local or cluster-wide',
    banner: ({ node }) => `Asking node ${node} to report any local resource alarms ...`,
  }),
  check({
    name: 'check_local_alarms',
    summary: 'Exits with a non-zero code if the target node reports any local alarms',
    banner: ({ node }) => `Asking node ${node} to report any local resource alarms ...`,
  }),
  check({
    name: 'check_port_connectivity',
    summary: "Opens a TCP connection to each of the node's listeners",
    banner: ({ node }) => `Testing TCP connections to all active listeners on node ${node} ...`,
  }),
  check({
    name: 'check_port_listener',
    summary: 'Exits with a non-zero code if the target node does not listen on that port',
    arguments: [{ name: 'port', text: 'TCP port' }],
    banner: ({ node, arguments: [port] }) => `Asking node ${node} if there's an active listener on port ${port} ...`,
    check: positiveInteger,
  }),
  check({
    name: 'check_protocol_listener',
    summary: 'Exits with a non-zero code if the target node has no listener of that protocol',
    arguments: [{ name: 'protocol', text: 'amqp, clustering, http' }],
    banner: ({ node, arguments: [protocol] }) =>
      `Asking node ${node} if there's an active listener for protocol ${protocol} ...`,
  }),
  facts({
    name: 'check_running',
    summary: 'Exits with a non-zero code if the application is not running on the target node',
    needs: 'node',
    options: [
      { flags: '--or-waiting', text: 'also passes after stop_app, and while a cluster node starts or is paused' },
    ],
    banner: ({ node }) => `Checking if RabbitMQ is running on node ${node} ...`,
  }),
  check({
    name: 'check_virtual_hosts',
    summary: 'Checks that all virtual hosts run on the target node',
    banner: ({ node }) => `Checking if all vhosts are running on node ${node} ...`,
  }),
  ...['check_if_metadata_store_is_initialized', 'check_if_metadata_store_is_initialized_with_data'].map((name) =>
    check({
      name,
      summary: 'Exits with a non-zero code until the target node has loaded the cluster metadata',
      needs: 'node',
      banner: ({ node }) => `Checking if metadata store on node ${node} has finished initializing ...`,
    }),
  ),
  check({
    name: 'check_if_new_quorum_queue_replicas_have_finished_initial_sync',
    summary: 'Exits with a non-zero code if the target node has quorum queue replicas that are not in sync',
    banner: ({ node }) => `Checking if node ${node} runs promotable replicas of any queues ...`,
  }),
  check({
    name: 'check_for_quorum_queues_without_an_elected_leader',
    summary: 'Exits with a non-zero code if a matching quorum queue has no running leader',
    arguments: [{ name: 'pattern', text: 'regular expression to match queue names' }],
    banner: ({ vhost, arguments: [pattern], options }) =>
      `Checking leader replicas of quorum queues matching '${pattern}' in ${options['across-all-vhosts'] === true ? 'all vhosts' : `vhost ${vhost}`} ...`,
    options: [{ flags: '--across-all-vhosts', text: 'checks the queues of all virtual hosts' }],
  }),
  check({
    name: 'check_if_any_deprecated_features_are_used',
    summary: 'Always succeeds: Warren has no deprecated features',
    banner: () => 'Checking if any deprecated features are used ...',
  }),
  listCommand({
    name: 'list_deprecated_features',
    section: 'Feature flags',
    summary: 'Prints an empty list: Warren has no deprecated features',
    usage: '[--used] [<column> ...]',
    banner: () => 'Listing deprecated features ...',
    preset: 'name deprecation_phase state',
    columns: 'name deprecation_phase state provided_by desc doc_url',
    options: [{ flags: '--used', text: 'only features that are in use' }],
  }),
  {
    name: 'reconcile_vhosts',
    section: 'Virtual hosts',
    summary: 'Has no effect: every virtual host runs on every running node',
    banner: () => 'Will try to initiate virtual host reconciliation on all reachable cluster nodes...',
  },
  facts({
    name: 'erlang_cookie_hash',
    summary: 'Displays a hash of the Erlang cookie, for comparison between nodes',
    needs: 'node',
    banner: ({ node }) => `Asking node ${node} its Erlang cookie hash...`,
    text: (value) => factText(value, 'value'),
  }),
  facts({
    name: 'is_booting',
    summary: 'Reports whether the application is booting on the target node; the exit code is 0 either way',
    needs: 'node',
    banner: ({ node }) => `Asking node ${node} for its boot status ...`,
  }),
  facts({
    name: 'is_running',
    summary: 'Reports whether the application is running on the target node; the exit code is 0 either way',
    needs: 'node',
    banner: ({ node }) => `Asking node ${node} for its status ...`,
  }),
  facts({
    name: 'listeners',
    summary: 'Lists the listeners of the target node',
    banner: ({ node }) => `Asking node ${node} to report its protocol listeners ...`,
    text: (value) =>
      factList(value, 'listeners')
        .filter(isFacts)
        .map((listener) => `Interface: ${listenerText(listener)}`)
        .join('\n'),
  }),
  {
    name: 'node_health_check',
    summary: 'DEPRECATED. Use the check_* commands instead',
    usage: '[--timeout <timeout>]',
    timeoutSeconds: HEALTH_CHECK_TIMEOUT_SECONDS,
    banner: ({ node, timeoutSeconds = HEALTH_CHECK_TIMEOUT_SECONDS }) => [
      'This command is DEPRECATED and will be removed in a future version.',
      'It performs intrusive, opinionated health checks and requires a fully booted node.',
      'Use one of the options covered in https://www.rabbitmq.com/monitoring.html#health-checks instead.',
      `Timeout: ${timeoutSeconds} seconds ...`,
      `Checking health of node ${node} ...`,
    ],
    result: { kind: 'done', text: () => 'Health check passed' },
  },
  {
    name: 'report',
    summary: 'Displays status, cluster_status, environment and all lists, for a support request',
    banner: ({ node }) => `Reporting server status of node ${node} ...`,
  },
])

function spec(entry: SectionEntry): SectionEntry {
  const words = entry.arguments?.map(({ name }) => `<${name}>`) ?? []
  const usage = [...words, '[--timeout <timeout>]'].join(' ')
  return { ...entry, usage, timeoutSeconds: CHECK_TIMEOUT_SECONDS, hasJsonErrors: true }
}

/** Declares a command that prints a success message or fails. */
function check(given: SectionEntry): SectionEntry {
  return { ...spec(given), result: { kind: 'done', text: (value) => (isFacts(value) ? message(value) : '') } }
}

/** Declares a command that prints its value; by default the `message` field. */
function facts({
  text = message,
  ...given
}: SectionEntry & { readonly text?: (value: Facts) => string }): SectionEntry {
  return { ...spec(given), result: { kind: 'facts', text: (value) => (isFacts(value) ? `${text(value)}\n` : '') } }
}

function message(value: Facts): string {
  return factText(value, 'message')
}

function alarmsText(value: Facts): string {
  const lines = ['local', 'global', 'vhosts', 'standby'].flatMap((scope) => factList(value, scope))
  return lines.length > 0
    ? lines.join('\n')
    : `Node ${factText(value, 'node')} reported no alarms, local or clusterwide`
}
