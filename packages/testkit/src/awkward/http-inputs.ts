// Requests for every route and method of the HTTP API, each with an awkward path part, query value or body member.
import type { Random } from '@warren/kernel'
import { RESOURCES } from '../../../management/src/route-table.ts'
import { awkwardText, mutated, pick, toJson } from './awkward-values.ts'
import { definitions, EXCHANGES, PROPERTIES, QUEUES, sections, USER, VHOST } from './valid-documents.ts'

export interface HttpInput {
  readonly method: string
  /** Below `/api`, with the query. */
  readonly path: string
  readonly body: string | undefined
}

export const ROUTES = Object.entries(RESOURCES).flatMap(([route, resource]) =>
  Object.keys(resource).map((method) => ({ method, route })),
)

const NODE = 'rabbit2@localhost'
const PATH_PARTS: Readonly<Record<string, readonly string[]>> = {
  vhost: [VHOST],
  of: [VHOST],
  user: [USER],
  node: [NODE],
  kind: ['q', 'e'],
  source: ['x'],
  exchange: ['x'],
  destination: ['q'],
  component: ['shovel', 'federation-upstream', 'federation-upstream-set', 'vhost-limits'],
  limit: ['max-connections', 'max-queues', 'max-channels'],
}
const QUERY_NAMES = (
  'application columns contains disable_stats download encoding force from if-empty name order page page_size q queue ' +
  'routing_key sort sort_reverse state unpack user lengths_age lengths_incr msg_rates_age msg_rates_incr count header'
).split(' ')

export function httpInput(random: Random, { method, route }: (typeof ROUTES)[number]): HttpInput {
  const valid = method === 'PUT' || method === 'POST' ? validBody(random, route) : undefined
  const isBodyAwkward = valid !== undefined && random.below(4) > 0
  const isPathAwkward = !isBodyAwkward && route.includes(':') && random.below(2) === 0
  const path = route.replaceAll(/:(\w+)/g, (_, name: string) =>
    encode(isPathAwkward && random.below(2) === 0 ? awkwardText(random) : validPart(random, route, name)),
  )
  const query = isBodyAwkward || isPathAwkward ? '' : awkwardQuery(random)
  const body = valid === undefined ? undefined : toJson(isBodyAwkward ? mutated(random, valid) : valid)
  return { method, path: path + query, body }
}

function awkwardQuery(random: Random): string {
  const paging = random.below(3) === 0 ? '&page=1&use_regex=true' : ''
  return `?${pick(random, QUERY_NAMES)}=${encode(awkwardText(random))}${paging}`
}

/** A lone surrogate becomes the invalid UTF-8 that a careless client would send. */
function encode(text: string): string {
  return text.isWellFormed() ? encodeURIComponent(text) : '%ED%A0%BD'
}

function validPart(random: Random, route: string, name: string): string {
  if (name !== 'name') return pick(random, PATH_PARTS[name] ?? ['0', '1'])
  if (route.startsWith('/vhosts')) return VHOST
  if (route.startsWith('/nodes')) return NODE
  return pick(random, route.startsWith('/exchanges') ? EXCHANGES : QUEUES)
}

function validBody(random: Random, route: string): object {
  const {
    vhosts,
    users,
    permissions,
    topic_permissions,
    queues,
    exchanges,
    bindings,
    policies,
    operator_policies,
    parameters,
  } = sections(random)
  const message = { routing_key: 'k', payload: 'm', payload_encoding: 'string', properties: PROPERTIES }
  const select = { contains: 'm', first: 5 }
  const { vhost: _vhost, ...preview } = policies
  const bodies: readonly (readonly [RegExp, object])[] = [
    [/definitions|all-configuration/, definitions(random)],
    // Without an address, so that no other server is contacted.
    [/^\/migration/, { definitions: definitions(random), vhost: [VHOST], exclude: ['q'] }],
    [/\/publish$/, message],
    [/\/messages$/, { messages: [message] }],
    [/\/get$/, { count: 2, ackmode: 'ack_requeue_true', encoding: 'auto', truncate: 10 }],
    [/\/take$/, { count: 2, return_ms: 1_000 }],
    [/^\/taken/, { ack: [0], reject: [1] }],
    [/\/move$/, { select, to: { queue: 'quorum' }, copy: false }],
    [/\/restore$/, { select }],
    [/\/change$/, { name: 'new', type: 'quorum', arguments: queues.arguments }],
    [/\/spread$/, { by: 'group' }],
    [/\/truncate$/, { offset: 1 }],
    [/\/rewind$/, { to: 'first' }],
    [/\/partitions$/, { partitions: 2 }],
    [/super-streams/, { 'binding-keys': 'a,b', arguments: { 'x-max-age': '1h' } }],
    [/\/route$/, { routing_key: 'k', properties: PROPERTIES }],
    [/\/actions$/, { action: 'sync' }],
    [/\/replicas\//, { node: NODE, vhost_pattern: '.*', queue_pattern: '.*', strategy: 'all' }],
    [/^\/queues\/:vhost\/:name$/, { ...queues, node: NODE }],
    [/^\/exchanges/, exchanges],
    [/^\/bindings/, bindings],
    [/^\/vhosts/, vhosts],
    [/bulk-delete/, { users: [USER] }],
    [/^\/users/, users],
    [/^\/permissions/, permissions],
    [/^\/topic-permissions/, topic_permissions],
    [/^\/permission-check/, { user: USER, vhost: VHOST, action: 'publish', object: 'x', routing_key: 'k' }],
    [/^\/permission-preview/, { vhost: VHOST, configure: '.*', write: '.*', read: '.*' }],
    [/^\/policy-preview/, preview],
    [/^\/policies/, policies],
    [/^\/operator-policies/, operator_policies],
    [/parameters/, { value: parameters.value }],
    [/-limits/, { value: 1_000 }],
    [/^\/cluster-name/, { name: 'c' }],
  ]
  return bodies.find(([pattern]) => pattern.test(route))?.[1] ?? {}
}
