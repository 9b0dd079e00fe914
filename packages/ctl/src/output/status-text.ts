/** `status` and `cluster_status` as in RabbitMQ 3.8 and later, and the Erlang term of 3.6 for `cluster_status`. */

import { atom, binary, erlangList, showTerm, type Term, tuple } from './erlang-term.ts'
import { type Facts, factList, factNumber, factsBelow, factText, isFacts } from './facts.ts'
import { failureDomainSection } from './failure-domain-text.ts'
import { sections, type TextStyle } from './heading.ts'

export const UNITS = { bytes: 1, mb: 1e6, mib: 2 ** 20, gb: 1e9, gib: 2 ** 30, tb: 1e12, tib: 2 ** 40 } as const
export type Unit = keyof typeof UNITS

export function statusText(facts: Facts, unit: Unit, style: TextStyle): string {
  const amount = (bytes: number): string => showAmount(bytes, unit)
  const descriptors = factsBelow(facts, 'file_descriptors')
  const totals = factsBelow(facts, 'totals')
  return sections(
    [
      ['Runtime', runtimeLines(facts)],
      ['Plugins', ['Enabled plugins:', '', ...factList(facts, 'active_plugins').map((name) => ` * ${name}`)]],
      ['Data directory', [`Node data directory: ${factText(facts, 'data_directory')}`]],
      ['Config files', factList(facts, 'config_files').map((file) => ` * ${file}`)],
      ['Log file(s)', factList(facts, 'log_files').map((file) => ` * ${file}`)],
      ['Alarms', orNone(factList(facts, 'alarms').filter(isFacts).map(alarmLine))],
      ['Memory', memoryLines(facts, amount)],
      [
        'File Descriptors',
        [
          `Total: ${factText(descriptors, 'total_used')}, limit: ${factText(descriptors, 'total_limit')}`,
          `Sockets: ${factText(descriptors, 'sockets_used')}, limit: ${factText(descriptors, 'sockets_limit')}`,
        ],
      ],
      [
        'Free Disk Space',
        [
          `Low free disk space watermark: ${limit(factNumber(facts, 'disk_free_limit'), amount)}`,
          `Free disk space: ${amount(factNumber(facts, 'disk_free'))}`,
        ],
      ],
      [
        'Totals',
        [
          `Connection count: ${factText(totals, 'connection_count')}`,
          `Queue count: ${factText(totals, 'queue_count')}`,
          `Virtual host count: ${factText(totals, 'virtual_host_count')}`,
        ],
      ],
      [
        'Listeners',
        factList(facts, 'listeners')
          .filter(isFacts)
          .map((listener) => `Interface: ${listenerText(listener)}`),
      ],
    ],
    style,
  )
}

function runtimeLines(facts: Facts): string[] {
  return [
    `OS PID: ${factText(facts, 'pid')}`,
    `OS: ${factText(facts, 'os')}`,
    `Uptime (seconds): ${factText(facts, 'uptime')}`,
    `Is under maintenance?: ${factText(facts, 'is_under_maintenance')}`,
    `${factText(facts, 'product_name')} version: ${factText(facts, 'product_version')}`,
    `RabbitMQ version: ${factText(facts, 'rabbitmq_version')}`,
    `Node name: ${factText(facts, 'node_name')}`,
    `Node.js version: ${factText(facts, 'runtime_version')}`,
    `Cluster heartbeat timeout (net_ticktime): ${factText(facts, 'net_ticktime')}`,
    ...factList(facts, 'threads').filter(isFacts).map(threadLine),
    ...Object.entries(factsBelow(facts, 'tags')).map(([name, value]) => `Tag ${name}: ${value}`),
  ]
}

function threadLine(thread: Facts): string {
  const connections = 'connections' in thread ? `, connections: ${factText(thread, 'connections')}` : ''
  return `Load of thread ${factText(thread, 'name')}: ${Math.round(100 * factNumber(thread, 'load'))}%${connections}`
}

function memoryLines(facts: Facts, amount: (bytes: number) => string): string[] {
  const { strategy: _strategy, total: _total, ...parts } = factsBelow(facts, 'memory')
  const totalBytes = factNumber(factsBelow(factsBelow(facts, 'memory'), 'total'), 'rss')
  const bySize = Object.keys(parts).sort((a, b) => factNumber(parts, b) - factNumber(parts, a))
  const share = (bytes: number): string => showFloat((bytes * 100) / Math.max(totalBytes, 1), 2)
  return [
    `Total memory used: ${amount(totalBytes)}`,
    `Calculation strategy: ${factText(factsBelow(facts, 'memory'), 'strategy')}`,
    `Memory high watermark setting: ${limit(factNumber(facts, 'vm_memory_high_watermark_limit'), amount)}`,
    ...(bySize.length > 0 ? [''] : []),
    ...bySize.map((name) => `${name}: ${amount(factNumber(parts, name))} (${share(factNumber(parts, name))} %)`),
    ...useLines(factsBelow(facts, 'memory_by_use'), amount),
  ]
}

function useLines(uses: Facts, amount: (bytes: number) => string): string[] {
  const lines = Object.keys(uses).map((name) => {
    const use = factsBelow(uses, name)
    return `${name}: ${amount(factNumber(use, 'bytes'))} of ${amount(factNumber(use, 'limit'))}`
  })
  return lines.length === 0 ? [] : ['', 'Memory by use:', ...lines]
}

function limit(bytes: number, amount: (bytes: number) => string): string {
  return bytes === 0 ? '(none)' : amount(bytes)
}

/** `0.1226 gb`, with one to four decimals. */
export function showAmount(bytes: number, unit: Unit): string {
  return unit === 'bytes' ? `${bytes} bytes` : `${showFloat(bytes / UNITS[unit], 4)} ${unit}`
}

export function showFloat(value: number, digits: number): string {
  const rounded = Number(value.toFixed(digits))
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded)
}

const ALARMS: Readonly<Record<string, string>> = {
  memory: 'Memory alarm',
  disk: 'Free disk space alarm',
  file_descriptor_limit: 'File descriptor limit alarm',
}

export function clusterStatusText(facts: Facts, style: TextStyle): string {
  const ramNodes = names(facts, 'ram_nodes')
  return sections(
    [
      ['Basics', [`Cluster name: ${factText(facts, 'cluster_name')}`, ...arbiterLines(facts)]],
      ['Disk Nodes', names(facts, 'disk_nodes')],
      ...(ramNodes.length > 0 ? [['RAM Nodes', ramNodes] as const] : []),
      ['Running Nodes', names(facts, 'running_nodes')],
      ['Versions', byNode(facts, 'versions').map(([node, version]) => `${node}: ${versionText(version)}`)],
      ['Maintenance status', maintenance(facts)],
      ['Alarms', orNone(factList(facts, 'alarms').filter(isFacts).map(alarmLine))],
      [
        'Network Partitions',
        orNone(partitions(facts).map(([node, others]) => `Node ${node} cannot communicate with ${others.join(', ')}`)),
      ],
      ...degradationSection(facts),
      ...salvageSection(facts),
      ...failureDomainSection(facts),
      ['Listeners', listenerLines(facts)],
      ['Feature flags', featureFlagLines(facts)],
      ...groupSection(facts),
      ...standbySection(facts),
      ...pairSection(facts),
    ],
    style,
  )
}

export function clusterStatusTerm(facts: Facts): string {
  const alarms = factList(facts, 'alarms').filter(isFacts)
  const running = names(facts, 'running_nodes')
  const ramNodes = names(facts, 'ram_nodes')
  const nodes = [tuple(atom('disc'), atoms(names(facts, 'disk_nodes')))]
  if (ramNodes.length > 0) nodes.push(tuple(atom('ram'), atoms(ramNodes)))
  const term = erlangList([
    tuple(atom('nodes'), erlangList(nodes)),
    tuple(atom('running_nodes'), atoms(running)),
    tuple(atom('cluster_name'), binary(factText(facts, 'cluster_name'))),
    tuple(atom('partitions'), erlangList(partitions(facts).map(([node, others]) => tuple(atom(node), atoms(others))))),
    tuple(atom('alarms'), erlangList(running.map((node) => tuple(atom(node), erlangList(alarmTerms(alarms, node)))))),
  ])
  return `${showTerm(term)}\n`
}

/** RabbitMQ does not have this section. It is shown only if messages were saved after a partition. */
function salvageSection(facts: Facts): (readonly [string, readonly string[]])[] {
  const lines = byNode(facts, 'kept_aside').flatMap(([node, reports]) =>
    (Array.isArray(reports) ? reports : []).filter(isFacts).map((each) => {
      const [vhost, queue, file] = ['vhost', 'queue', 'file'].map((name) => factText(each, name))
      const [messages, state, reason] = ['messages', 'state', 'reason'].map((name) => factText(each, name))
      const why = reason === '' ? state : `${state} (${reason})`
      const where = queue === '' ? 'an unnamed queue' : `queue: ${queue} in ${vhost}`
      return `Node: ${node}, ${where}, messages: ${messages}, ${why}, file: ${file}`
    }),
  )
  return lines.length === 0 ? [] : [['Messages saved for republishing after a partition', lines]]
}

/** RabbitMQ does not have this section. It is shown only if a machine runs a node group. */
function groupSection(facts: Facts): (readonly [string, readonly string[]])[] {
  const lines = factList(facts, 'additional_nodes')
    .filter(isFacts)
    .map((node) => {
      const status = node['running'] === true ? 'running' : 'not running'
      return `Node: ${factText(node, 'name')}, group: ${factText(node, 'first_node')}, status: ${status}`
    })
  return lines.length === 0 ? [] : [['Additional nodes', lines]]
}

/** RabbitMQ does not have this section. It is shown only if the cluster has a standby site. */
function standbySection(facts: Facts): (readonly [string, readonly string[]])[] {
  const text = factText(factsBelow(facts, 'standby'), 'message')
  return text === '' ? [] : [['Standby site', text.split('\n')]]
}

/** RabbitMQ does not have these lines. They are among the basics, which come before the lists that scripts search. */
function arbiterLines(facts: Facts): readonly string[] {
  const [tieBreaker, witness] = [factText(facts, 'tie_breaker'), factText(facts, 'witness')]
  if (tieBreaker !== '') return [`Tie-breaker: ${tieBreaker} (continues if the two disk nodes lose contact)`]
  return witness === '' ? [] : [`Witness: ${witness} (the disk node that reaches it continues in a partition)`]
}

/**
 * RabbitMQ does not have this section. It comes last and names no node, because scripts cut out the lines between two
 * headings, and search the output for node names.
 */
function pairSection(facts: Facts): (readonly [string, readonly string[]])[] {
  if (facts['serves_both_sides_of_partition'] !== true) return []
  const lines = [
    'If the two disk nodes cannot reach each other, both keep serving clients, and their data is merged afterwards.',
    'Messages can then be delivered twice or out of order, and transient messages can be lost.',
    "To prevent this, use cluster_partition_handling = auto, and run 'ctl enable_feature_flag all'.",
  ]
  return [['Two-node cluster', lines]]
}

function alarmLine(alarm: Facts): string {
  const resource = factText(alarm, 'resource')
  return `${ALARMS[resource] ?? `Alarm ${resource}`} on node ${factText(alarm, 'node')}`
}

/** The text after `interface: `. */
export function listenerText(listener: Facts): string {
  const [address, port, protocol, purpose] = ['interface', 'port', 'protocol', 'purpose'].map((name) =>
    factText(listener, name),
  )
  return `${address}, port: ${port}, protocol: ${protocol}, purpose: ${purpose}`
}

function orNone(lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? ['(none)'] : lines
}

function names(facts: Facts, key: string): string[] {
  return factList(facts, key).map(String)
}

function atoms(texts: readonly string[]): Term {
  return erlangList(texts.map(atom))
}

function byNode(facts: Facts, key: string): (readonly [string, unknown])[] {
  const nodes = facts[key]
  return isFacts(nodes) ? Object.entries(nodes) : []
}

function versionText(version: unknown): string {
  if (!isFacts(version)) return ''
  const [name, own, rabbitmq, runtime] = ['rabbitmq_name', 'warren_version', 'rabbitmq_version', 'erlang_version'].map(
    (key) => factText(version, key),
  )
  return `${name} ${own} (as RabbitMQ ${rabbitmq}) on Node.js ${runtime}`
}

function degradationSection(facts: Facts): (readonly [string, readonly string[]])[] {
  const nodes = factsBelow(facts, 'degraded_nodes')
  const lines = Object.keys(nodes).map((node) => {
    const [part, state, demoted] = ['part', 'state', 'demoted'].map((key) => factText(factsBelow(nodes, node), key))
    return `Node: ${node}, ${part}: ${state}, demoted: ${demoted}`
  })
  return lines.length === 0 ? [] : [['Degraded Nodes', lines]]
}

function maintenance(facts: Facts): string[] {
  return byNode(facts, 'maintenance_status').map(([node, status]) => `Node: ${node}, status: ${status}`)
}

function partitions(facts: Facts): (readonly [string, readonly string[]])[] {
  return byNode(facts, 'partitions').map(([node, others]) => [node, Array.isArray(others) ? others.map(String) : []])
}

function listenerLines(facts: Facts): string[] {
  return byNode(facts, 'listeners').flatMap(([node, listeners]) =>
    (Array.isArray(listeners) ? listeners : [])
      .filter(isFacts)
      .map((listener) => `Node: ${node}, interface: ${listenerText(listener)}`),
  )
}

function featureFlagLines(facts: Facts): string[] {
  return factList(facts, 'feature_flags')
    .filter(isFacts)
    .map((flag) => `Flag: ${factText(flag, 'name')}, state: ${factText(flag, 'state')}`)
}

function alarmTerms(alarms: readonly Facts[], node: string): Term[] {
  return alarms
    .filter((alarm) => alarm['node'] === node)
    .map((alarm) => tuple(atom('resource_limit'), atom(factText(alarm, 'resource')), atom(node)))
}
