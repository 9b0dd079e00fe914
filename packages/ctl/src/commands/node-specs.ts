/** Commands on nodes and on the cluster. */
import { withoutPort } from '@warren/kernel'
import { factsTerm, showTerm } from '../output/erlang-term.ts'
import { factText, isFacts } from '../output/facts.ts'
import { clusterStatusTerm, clusterStatusText, statusText, UNITS, type Unit } from '../output/status-text.ts'
import { badArgument, type Invocation, inSection, MONITORING, type UsageError } from '../spec/command-spec.ts'
import { EXIT_USAGE } from '../spec/exit-code.ts'

const STATUS_TIMEOUT_SECONDS = 60
const SHUTDOWN_TIMEOUT_SECONDS = 120
const UNIT_NAMES = Object.keys(UNITS)

export const NODE_SPECS = inSection('Nodes', [
  {
    name: 'await_startup',
    summary: 'Waits for the application to start on the target node',
    usage: '[--timeout <timeout>]',
    needs: 'node',
    timeoutSeconds: 300,
    keepsOwnTimeout: true,
  },
  {
    name: 'reset',
    summary: 'Instructs a node to leave the cluster and return to its virgin state',
    banner: ({ node }) => `Resetting node ${node} ...`,
  },
  {
    name: 'shutdown',
    summary: 'Stops a node and waits for its process to exit. Does not require a PID file',
    usage: '[--wait|--no-wait] [--timeout <timeout>]',
    options: [
      { flags: '--no-wait', text: 'does not wait for the process to exit; required for remote nodes' },
      { flags: '--wait', text: 'waits for the process to exit (default)' },
    ],
    needs: 'node',
    timeoutSeconds: SHUTDOWN_TIMEOUT_SECONDS,
    check: isLocalOrNotAwaited,
    result: {
      kind: 'done',
      text: (value, { invocation: { node } }) =>
        isFacts(value) ? `RabbitMQ node ${node} running at PID ${factText(value, 'pid')} successfully shut down` : '',
    },
  },
  {
    name: 'start_app',
    summary: 'Starts the application (broker, listeners, metadata replica) in a running node process',
    needs: 'node',
    banner: ({ node }) => `Starting node ${node} ...`,
  },
  {
    name: 'stop',
    summary: 'Stops the application and the process of a node',
    usage: '[--idempotent] [<pidfile>]',
    arguments: [
      {
        name: 'pidfile',
        text: 'PID file of the node; ctl waits until that process exits',
        isOptional: true,
      },
    ],
    options: [{ flags: '--idempotent', text: 'succeeds when the node is not running' }],
    needs: 'node',
    banner: ({ node, arguments: [pidfile] }) =>
      `Stopping and halting node ${node}${pidfile === undefined ? '' : ` (will monitor pid file ${pidfile})`} ...`,
    result: {
      kind: 'done',
      text: (value, { invocation: { node } }) => (value === 'notRunning' ? `Node ${node} is no longer running` : ''),
    },
  },
  {
    name: 'stop_app',
    summary: 'Stops the application, leaving the process running',
    needs: 'node',
    banner: ({ node }) => `Stopping rabbit application on node ${node} ...`,
  },
  {
    name: 'wait',
    summary: "Waits for a local node to start, given its PID file or process id. See also 'ctl await_startup'",
    usage: '[<pidfile>] [--pid|-P <pid>] [--timeout <timeout>]',
    arguments: [
      { name: 'pidfile', text: 'PID file: RABBITMQ_PID_FILE, or node.pid in the data directory', isOptional: true },
    ],
    options: [{ flags: '-P, --pid <pid>', text: 'process id of the node', isNumber: true }],
    needs: 'node',
    check: ({ arguments: [file], options: { pid } }) => {
      if ((file === undefined) !== (pid === undefined)) return undefined
      const text = pid === undefined ? '"No pid or pidfile specified"' : '"Cannot specify both pid and pidfile"'
      return { exitCode: EXIT_USAGE, text }
    },
  },
  {
    name: 'cluster_status',
    section: 'Cluster',
    summary: 'Displays all the nodes in the cluster grouped by node type, together with the currently running nodes',
    usage: '[--timeout <timeout>]',
    timeoutSeconds: STATUS_TIMEOUT_SECONDS,
    banner: ({ node }) => `Cluster status of node ${node} ...`,
    result: {
      kind: 'facts',
      text: (value, { style }) => (isFacts(value) ? clusterStatusText(value, style) : ''),
      term: (value) => (isFacts(value) ? clusterStatusTerm(value) : ''),
    },
  },
  {
    name: 'join_cluster',
    section: 'Cluster',
    summary: 'Joins the cluster of another node. A running node restarts its application, and refuses if it has data',
    usage: '[--disc|--ram] <existing_cluster_member>',
    arguments: [
      {
        name: 'existing_cluster_member',
        text: 'Any member of the cluster to join: name@host, or name@host:port with its inter-node port',
        isNode: true,
      },
    ],
    options: [
      { flags: '--disc', text: 'the node keeps the metadata on disk; the default' },
      { flags: '--ram', text: 'the node keeps the metadata in memory only' },
    ],
    banner: ({ node, arguments: [member = ''] }) => `Clustering node ${node} with ${withoutPort(member)}`,
    check: ({ options }) =>
      options['disc'] === true && options['ram'] === true
        ? badArgument('The node type must be either disc or ram.')
        : undefined,
    result: {
      kind: 'done',
      text: (value) => {
        if (!isFacts(value)) return ''
        if (value['outcome'] === 'alreadyMember') return 'The node is already a member of this cluster'
        return value['standby'] === true
          ? 'The node has joined as a standby node, because its cluster_site is not the primary site: it copies the durable data and serves no clients'
          : ''
      },
    },
  },
  {
    name: 'ping',
    section: MONITORING,
    summary: 'Checks that the node process is up and that the command line can authenticate with it',
    usage: '[--timeout <timeout>]',
    needs: 'node',
    timeoutSeconds: 60,
    banner: ({ node, timeoutSeconds }) =>
      `Will ping ${node}. This only checks if the OS process is running and accepts the cookie. Timeout: ${(timeoutSeconds ?? 60) * 1000} ms.`,
    result: { kind: 'done', text: () => 'Ping succeeded' },
  },
  {
    name: 'status',
    section: MONITORING,
    summary: 'Displays status of a node',
    usage: '[--unit <unit>] [--timeout <timeout>]',
    options: [{ flags: '--unit <unit>', text: `unit of memory and disk sizes: ${UNIT_NAMES.join(', ')}` }],
    timeoutSeconds: STATUS_TIMEOUT_SECONDS,
    banner: ({ node }) => `Status of node ${node} ...`,
    check: ({ options: { unit = 'gb' } }) =>
      UNIT_NAMES.includes(String(unit))
        ? undefined
        : {
            exitCode: EXIT_USAGE,
            text: `unit '${unit}' is not supported. Please use one of: ${UNIT_NAMES.join(', ')}`,
          },
    result: {
      kind: 'facts',
      text: (value, { invocation, style }) => {
        const unit = String(invocation.options['unit'] ?? 'gb') as Unit // Checked above.
        return isFacts(value) ? statusText(value, unit, style) : ''
      },
    },
  },
  {
    name: 'environment',
    section: 'Configuration and Environment',
    summary: 'Displays the effective configuration of the node',
    needs: 'node',
    banner: ({ node }) => `Application environment of node ${node} ...`,
    result: { kind: 'facts', text: (value) => `${showTerm(factsTerm(value))}\n` },
  },
  {
    name: 'rotate_cookie',
    section: 'Configuration and Environment',
    summary: 'Replaces the Erlang cookie on all cluster nodes without a restart',
    banner: ({ node }) => `Rotating the Erlang cookie of node ${node} and its cluster ...`,
  },
])

/** ctl can wait only for a local process. */
function isLocalOrNotAwaited({ node, options }: Invocation, hostName: string): UsageError | undefined {
  const remote = node.slice(node.indexOf('@') + 1)
  const isLocal = ['localhost', hostName, hostName.split('.')[0]].includes(remote)
  if (isLocal || options['wait'] === false) return undefined
  const text = `
This command can only --wait for shutdown of local nodes but node ${node} seems to be remote (local hostname: ${hostName}, remote: ${remote}).
Pass --no-wait to shut node ${node} down without waiting.
`
  return { exitCode: EXIT_USAGE, text }
}
