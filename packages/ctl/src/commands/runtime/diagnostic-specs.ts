/** The commands on a node's log, host, runtime, authentication attempts, memory use and certificates. */
import { type Facts, factList, factNumber, factsBelow, factText, isFacts } from '../../output/facts.ts'
import { showAmount, showFloat, UNITS, type Unit } from '../../output/status-text.ts'
import {
  badArgument,
  type Invocation,
  inSection,
  MONITORING,
  type SectionEntry,
  type UsageError,
} from '../../spec/command-spec.ts'
import { EXIT_USAGE } from '../../spec/exit-code.ts'

/** Declares a command that prints the `lines` field of its value, even if the application is stopped. */
function machine(entry: SectionEntry): SectionEntry {
  return { ...entry, needs: 'node', result: { kind: 'facts', text: lines } }
}

const CERTIFICATE_UNITS = ['days', 'weeks', 'months', 'years']

export const DIAGNOSTIC_SPECS = inSection(MONITORING, [
  {
    name: 'log_location',
    summary: 'Shows the log location of the node',
    usage: '[--all|-a]',
    options: [{ flags: '-a, --all', text: 'lists all locations, not only the first' }],
    needs: 'node',
    banner: ({ node }) => `Log file location(s) on node ${node} ...`,
    result: { kind: 'facts', text: lines },
  },
  {
    name: 'log_tail',
    summary: 'Prints the last lines of the log of the node',
    usage: '[--number|-N <number>]',
    options: [{ flags: '-N, --number <number>', text: 'number of lines (default: 50, at most 2000)', isNumber: true }],
    needs: 'node',
    banner: ({ node, options }) => `Last ${options['number'] ?? 50} log lines on node ${node} ...`,
    result: { kind: 'facts', text: lines },
  },
  {
    name: 'log_tail_stream',
    summary: 'Streams the log of the node',
    usage: '[--duration|-d <seconds>]',
    options: [{ flags: '-d, --duration <seconds>', text: 'duration in seconds, at most one hour', isNumber: true }],
    needs: 'node',
    banner: ({ node, options: { duration } }) =>
      `Streaming logs from node ${node} ${duration === undefined ? 'indefinitely' : `for ${duration} seconds`} ...`,
  },
  machine({
    name: 'os_env',
    summary: 'Lists the environment variables that configure the node, without secrets',
    banner: ({ node }) => `Listing RabbitMQ-specific environment variables defined on node ${node}...`,
  }),
  machine({
    name: 'command_line_arguments',
    summary: 'Displays the command line of the node',
    banner: ({ node }) => `Command line arguments of node ${node} ...`,
  }),
  machine({
    name: 'tls_versions',
    summary: 'Lists the TLS versions that the node supports',
    banner: () => 'Listing all TLS versions supported by the runtime...',
  }),
  machine({
    name: 'cipher_suites',
    summary: 'Lists the cipher suites that the node supports',
    banner: () => 'Listing available cipher suites in OpenSSL format',
    usage: '[--format <openssl>] [--all]',
    options: [
      { flags: '--format <format>', text: 'only openssl is supported' },
      { flags: '--all', text: 'has no effect: all suites are always listed' },
    ],
    check: ({ options: { format = 'openssl' } }) =>
      format === 'openssl'
        ? undefined
        : badArgument(`format ${format} is not supported. The only supported format is openssl`),
  }),
  machine({
    name: 'list_network_interfaces',
    summary: 'Lists the network interfaces of the host of the node',
    banner: ({ node }) => `Asking node ${node} to report its network interfaces ...`,
  }),
  machine({
    name: 'resolve_hostname',
    summary: 'Resolves a hostname on the node',
    banner: ({ node, arguments: [name], options }) =>
      `Asking node ${node} to resolve hostname ${name} to ${options['address-family'] ?? 'IPv4'} addresses...`,
    usage: '<hostname> [--address-family <ipv4 | ipv6>]',
    arguments: [{ name: 'hostname', text: 'the name' }],
    options: [{ flags: '--address-family <family>', text: 'ipv4 (default) or ipv6' }],
    check: ({ options: { 'address-family': family = 'ipv4' } }) =>
      /^ipv[46]$/i.test(String(family))
        ? undefined
        : badArgument(`unsupported IP address family ${family}. Valid values are: ipv4, ipv6`),
  }),
  {
    name: 'list_node_auth_attempt_stats',
    summary: 'Lists the number of successful and failed authentication attempts on the node',
    banner: ({ node }) => `Listing authentication\n attempts for node "${node}" ...`,
    usage: '[--by-source]',
    options: [{ flags: '--by-source', text: 'lists nothing: attempts are not tracked by source' }],
    result: { kind: 'facts', text: (value, { invocation }) => (isFacts(value) ? loginsText(value, invocation) : '') },
  },
  {
    name: 'reset_node_auth_attempt_metrics',
    summary: 'Resets the authentication attempt counters of the node',
    banner: ({ node }) => `Reset auth attempt metrics on node ${node} ...`,
  },
  {
    name: 'server_version',
    summary: 'Displays the RabbitMQ version that the node reports to clients',
    needs: 'node',
    banner: ({ node }) => `Asking node ${node} for its RabbitMQ version...`,
    result: { kind: 'facts', text: (value) => (isFacts(value) ? `${factText(value, 'value')}\n` : '') },
  },
  {
    name: 'memory_breakdown',
    summary: 'Displays the memory usage of the node by category',
    usage: '[--unit <unit>]',
    options: [{ flags: '--unit <unit>', text: `unit of the sizes: ${Object.keys(UNITS).join(', ')}` }],
    banner: ({ node }) => `Reporting memory breakdown on node ${node}...`,
    check: ({ options: { unit = 'gb' } }) => unitRefusal(String(unit), Object.keys(UNITS)),
    result: {
      kind: 'facts',
      text: (value, { invocation: { options } }) =>
        isFacts(value) ? breakdownText(value, String(options['unit'] ?? 'gb') as Unit) : '', // Checked above.
    },
  },
  {
    name: 'certificates',
    summary: 'Displays the certificates of the listeners of the node',
    banner: ({ node }) => `Certificates of node ${node} ...`,
    result: { kind: 'facts', text: certificatesText },
  },
  {
    name: 'check_certificate_expiration',
    summary: 'Exits with a non-zero code if a certificate of the listeners of the node expires soon',
    usage: '[--within <period>] [--unit <unit>]',
    options: [
      { flags: '--within <period>', text: 'length of the period (default: 4)', isNumber: true },
      { flags: '--unit <unit>', text: `unit of the period: ${CERTIFICATE_UNITS.join(', ')} (default: weeks)` },
    ],
    banner: ({ node }) => `Checking certificate expiration on node ${node} ...`,
    check: ({ options: { unit = 'weeks' } }) => unitRefusal(String(unit), CERTIFICATE_UNITS),
    hasJsonErrors: true,
    result: { kind: 'done', text: (value) => (isFacts(value) ? factText(value, 'message') : '') },
  },
])

/** Prints the `lines` field of a value. */
function lines(value: Parameters<typeof isFacts>[0]): string {
  const found = isFacts(value) ? factList(value, 'lines') : []
  return found.map((line) => `${line}\n`).join('')
}

const LOGIN_COLUMNS = ['protocol', 'auth_attempts', 'auth_attempts_failed', 'auth_attempts_succeeded']

function loginsText(value: Facts, { node, options, hasHeader }: Invocation): string {
  const rows = options['by-source'] === true ? [] : factList(value, 'attempts').filter(isFacts)
  if (rows.length === 0) return `Node ${node} reported no authentication attempt stats\n`
  const shown = rows.map((row) => LOGIN_COLUMNS.map((column) => factText(row, column)))
  return [...(hasHeader ? [LOGIN_COLUMNS] : []), ...shown].map((cells) => `${cells.join('\t')}\n`).join('')
}

function unitRefusal(unit: string, known: readonly string[]): UsageError | undefined {
  if (known.includes(unit)) return undefined
  return { exitCode: EXIT_USAGE, text: `"unit '${unit}' is not supported. Please use one of: ${known.join(', ')}"` }
}

function breakdownText(value: Facts, unit: Unit): string {
  const shown = Object.keys(value).map((name) => {
    const part = factsBelow(value, name)
    return `${name}: ${showAmount(factNumber(part, 'bytes'), unit)} (${showFloat(factNumber(part, 'percentage'), 2)}%)\n`
  })
  return `${shown.join('')}\n`
}

function certificatesText(value: Parameters<typeof isFacts>[0]): string {
  const certificates = isFacts(value) ? factList(value, 'certificates').filter(isFacts) : []
  if (certificates.length === 0) return '(none)\n'
  return certificates
    .map((one) => {
      const where = `Interface: ${factText(one, 'interface')}, port: ${factText(one, 'port')}`
      const subject = one['subject'] ? ` (${factText(one, 'subject')})` : ''
      return `${where}, protocol: ${factText(one, 'protocol')}, expires on ${factText(one, 'expires')}${subject}\n`
    })
    .join('')
}
