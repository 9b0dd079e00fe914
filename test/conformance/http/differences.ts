// What differs between two transcripts: what is a number that time makes is compared by its type only.
import type { HttpAnswer, JsonValue } from './play.ts'

export interface Difference {
  readonly request: string
  /** `status`, `headers.location`, `body.items[].name`: members of lists share a place. */
  readonly at: string
  readonly rabbitmq: string
  readonly warren: string
}

/** Values that each broker, or each moment, has of its own. */
const OWN = new RegExp(
  `(?:^|\\.)(?:${[
    ...['rate', 'password_hash', 'version', '\\w*_version', 'idle_since', 'connected_at', 'uptime', 'os_pid', 'memory'],
    ...[
      'client_properties\\.platform',
      'fd_used',
      'fd_total',
      'sockets_used',
      'sockets_total',
      'mem_used',
      'mem_limit',
      'disk_free',
      'disk_free_limit',
    ],
    ...[
      'proc_total',
      'proc_used',
      'run_queue',
      'db_dir',
      'recv_oct',
      'recv_cnt',
      'send_oct',
      'send_cnt',
      'port',
      'peer_port',
    ],
    ...['product_name', 'description', 'statistics_db_event_queue', 'head_message_timestamp', 'net_ticktime', 'rss'],
    ...[
      '(?:connection|channel|queue)_(?:created|closed|declared|deleted)',
      'erlang',
      'allocated',
      'ok',
      'consumer_(?:capacity|utilisation)',
    ],
  ].join('|')})$`,
)

export function differences(rabbitmq: readonly HttpAnswer[], warren: readonly HttpAnswer[]): readonly Difference[] {
  const found = new Map<string, Difference>()
  rabbitmq.forEach((theirs, index) => {
    const ours = warren[index]
    const note = (at: string, left: JsonValue | undefined, right: JsonValue | undefined): void => {
      const key = `${index} ${at}`
      if (!found.has(key)) found.set(key, { request: theirs.request, at, rabbitmq: shown(left), warren: shown(right) })
    }
    compare('status', theirs.status, ours?.status, note)
    compare('headers', theirs.headers, ours?.headers, note)
    compare('body', theirs.body, ours?.body, note)
  })
  return [...found.values()]
}

type Note = (at: string, left: JsonValue | undefined, right: JsonValue | undefined) => void

function compare(at: string, left: JsonValue | undefined, right: JsonValue | undefined, note: Note): void {
  if (Array.isArray(left) && Array.isArray(right)) {
    if (left.length !== right.length) note(`${at}.length`, left.length, right.length)
    const [ours, theirs] = [inOrder(right), inOrder(left)]
    if (left.length !== right.length && theirs.every(hasName)) {
      compareByName(at, theirs, ours, note)
      return
    }
    for (let i = 0; i < Math.min(left.length, right.length); i += 1) compare(`${at}[]`, theirs[i], ours[i], note)
  } else if (isObject(left) && isObject(right)) {
    for (const name of new Set([...Object.keys(left), ...Object.keys(right)])) {
      compare(`${at}.${name}`, left[name], right[name], note)
    }
  } else if (OWN.test(at) && typeof left === typeof right) return
  else if (JSON.stringify(left) !== JSON.stringify(right)) note(at, left, right)
}

/** What has a name is compared with its namesake: the order is promised only where it was asked for. */
const NAMES = ['vhost', 'source', 'destination', 'user', 'name', 'protocol', 'routing_key', 'properties_key']

function key(value: JsonValue): string {
  return isObject(value) ? JSON.stringify(NAMES.map((name) => value[name] ?? '')) : ''
}

function hasName(value: JsonValue): boolean {
  return isObject(value) && value['name'] !== undefined
}

/** One member more or less must not shift all the others. A member that Warren lacks is reported as `list[name]`. */
function compareByName(at: string, theirs: readonly JsonValue[], ours: readonly JsonValue[], note: Note): void {
  for (const member of theirs) {
    const namesake = ours.find((one) => key(one) === key(member))
    if (namesake !== undefined) compare(`${at}[]`, member, namesake, note)
    else if (isObject(member)) note(`${at}[${String(member['name'])}]`, member, undefined)
  }
}

function inOrder(list: readonly JsonValue[]): readonly JsonValue[] {
  return [...list].sort((left, right) => (key(left) < key(right) ? -1 : key(left) > key(right) ? 1 : 0))
}

function isObject(value: JsonValue | undefined): value is { readonly [name: string]: JsonValue } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function shown(value: JsonValue | undefined): string {
  const text = value === undefined ? 'absent' : JSON.stringify(value)
  return text.length > 160 ? `${text.slice(0, 160)}...` : text
}
