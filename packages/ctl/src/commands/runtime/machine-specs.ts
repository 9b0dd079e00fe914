/** The commands on a node's host, runtime and authentication attempts. */

import { type Facts, factList, factText, isFacts } from '../../output/facts.ts'
import { badArgument, type Invocation, inSection, MONITORING, type SectionEntry } from '../../spec/command-spec.ts'
import { lines } from './log-specs.ts'

/** Declares a command that prints the `lines` field of its value, even if the application is stopped. */
function machine(entry: SectionEntry): SectionEntry {
  return { ...entry, needs: 'node', result: { kind: 'facts', text: lines } }
}

export const MACHINE_SPECS = inSection(MONITORING, [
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
])

const COLUMNS = ['protocol', 'auth_attempts', 'auth_attempts_failed', 'auth_attempts_succeeded']

function loginsText(value: Facts, { node, options, hasHeader }: Invocation): string {
  const rows = options['by-source'] === true ? [] : factList(value, 'attempts').filter(isFacts)
  if (rows.length === 0) return `Node ${node} reported no authentication attempt stats\n`
  const shown = rows.map((row) => COLUMNS.map((column) => factText(row, column)))
  return [...(hasHeader ? [COLUMNS] : []), ...shown].map((cells) => `${cells.join('\t')}\n`).join('')
}
