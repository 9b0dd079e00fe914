/** A client for the HTTP API of RabbitMQ 3.x and 4.x. Errors are messages for operators. */

import { errorMessage, fail, ok, parseTrustedJson, type Result, stringifyJson } from '@warren/kernel'
import type { Json } from '@warren/model'
import { isJsonObject, type JsonObject } from '@warren/operations'
import { HttpClient, HttpClientError, NETWORK_ERRORS, withAddressAdvice } from '@warren/platform'
import { keyOf, type NamedQueue } from '../state/migration-exchanges.ts'
import type { StreamPorts } from '../state/migration-record.ts'
import { type ApiAddress, parseApiAddress } from './api-address.ts'
import { isRelease4 } from './release.ts'

export interface RabbitmqQueue extends NamedQueue {
  readonly type: string
  /** False if RabbitMQ reports no counts, because the queue's node is down or has no statistics. They are then 0. */
  readonly isCounted: boolean
  readonly messages: number
  readonly messageBytes: number
  /** The publish rate in messages per second. */
  readonly published: number
  readonly isMirrored: boolean
  /** The effective policy merged with the arguments, by policy key (without `x-`). Absent for a file. */
  readonly settings?: JsonObject
  /** A client has used basic.get on the queue. Absent for a file. */
  readonly isPolled?: boolean
  /** A basic.get has found the queue empty. Absent for a file. */
  readonly wasPolledEmpty?: boolean
  /** The messages that basic.get has delivered. Absent for a file. */
  readonly fetched?: number
  /** The queue is exclusive or auto-delete. Absent for a file. */
  readonly isTemporary?: boolean
}

/** The state of RabbitMQ, from its API or from a definitions file. */
export interface SourceState {
  readonly from: string
  readonly version: string
  readonly clusterName: string
  readonly definitions: JsonObject
  readonly queues: readonly RabbitmqQueue[]
}

export interface RabbitmqConsumer {
  readonly vhost: string
  readonly queue: string
  readonly arguments: JsonObject
  readonly isExclusive: boolean
  readonly user: string
  /** Empty for a plugin's consumer within RabbitMQ. */
  readonly host: string
}

/** An exchange of the delayed-message plugin. Its messages are in no queue. */
interface DelayedExchange extends NamedQueue {
  readonly messages: number
}

/** A stream's stored offsets and the last ids of its named publishers, by name. */
interface RabbitmqTracking {
  readonly offsets: ReadonlyMap<string, number>
  readonly sequences: ReadonlyMap<string, bigint>
}

export interface RabbitmqOverview {
  readonly version: string
  readonly clusterName: string
  /** Whether the broker stores AMQP 1.0 messages unchanged, as RabbitMQ 4 and Warren do. */
  readonly hasNativeAmqp10: boolean
  readonly user: string
  readonly isAdministrator: boolean
  readonly tags: readonly string[]
  /** The port of the plain AMQP listener, if there is one. */
  readonly amqpPort: number | undefined
  /** The ports of the AMQP listeners, with and without TLS. */
  readonly amqpPorts: readonly number[]
  /** The hosts in the names of the nodes. */
  readonly nodeHosts: readonly string[]
  /** The protocols of all listeners, such as `mqtt/ssl`. */
  readonly listeners: readonly string[]
  readonly streamPorts: StreamPorts
  /** Includes the types of plugins. Undefined if RabbitMQ does not report them. */
  readonly exchangeTypes: readonly string[] | undefined
}

/** RabbitMQ updates its statistics every five seconds. */
export const STATISTICS_MS = 6_000

const NOT_FOUND = 'HTTP API not found: enable the plugin rabbitmq_management'
const NO_STREAM_API = 'run rabbitmq-plugins enable rabbitmq_stream_management on RabbitMQ'
const ANSWER_MS = 30_000
/** Enough for about 100,000 queues. */
const ANSWER_BYTES_MAX = 256 * 1024 ** 2
const GET_COUNTERS = ['get', 'get_no_ack', 'get_empty']
const QUEUE_COLUMNS = [
  'vhost,name,type,exclusive,auto_delete,messages,message_bytes,arguments,effective_policy_definition,message_stats.publish_details.rate',
  ...GET_COUNTERS.map((counter) => `message_stats.${counter}`),
].join(',')
const NOT_RABBITMQ = "the response is not from RabbitMQ's HTTP API"
const NO_STATISTICS =
  'statistics are disabled, so consumers cannot be listed: set management.disable_stats and management_agent.disable_metrics_collector to false on RabbitMQ during the migration'

export type ListedConnection = Readonly<Record<'user' | 'host' | 'vhost' | 'name', string>>

export class RabbitmqApi {
  readonly address: ApiAddress
  readonly #client: HttpClient

  /** Throws if a TLS file of the address cannot be used. */
  private constructor(address: ApiAddress) {
    this.address = address
    const options = { timeoutMs: ANSWER_MS, bodyBytesMax: ANSWER_BYTES_MAX, keepAlive: false, requiresSameMethod: true }
    // A redirect could present the client certificate to another host.
    this.#client = new HttpClient(address.tls, { ...options, followsRedirects: address.tls?.certFile === undefined })
  }

  /** `api` is the address as an operator typed it. */
  static at(api: string): Result<RabbitmqApi, string> {
    const address = parseApiAddress(api)
    if (!address.ok) return address
    try {
      return ok(new RabbitmqApi(address.value))
    } catch (error) {
      return fail(`${address.value.shown}: ${errorMessage(error)}`)
    }
  }

  async overview(): Promise<Result<RabbitmqOverview, string>> {
    const who = await this.#ask('/whoami')
    if (!who.ok) return who
    const overview = await this.#ask('/overview')
    if (!overview.ok) return overview
    if (!isJsonObject(who.value) || !isJsonObject(overview.value) || overview.value['rabbitmq_version'] === undefined)
      return fail(`${this.address.shown}: ${NOT_RABBITMQ}`)
    const { rabbitmq_version: version, cluster_name: clusterName, listeners, exchange_types: types } = overview.value
    const tags = String(who.value['tags'])
      .split(',')
      .map((tag) => tag.trim())
    const portOf = (name: string): number | undefined => {
      const listener = objects(listeners).find(({ protocol }) => protocol === name)
      return listener && Number(listener['port'])
    }
    // An operator can configure the product name, but not the runtime.
    const isWarren = String(overview.value['erlang_full_version']).startsWith('Node.js')
    return ok({
      version: String(version),
      clusterName: String(clusterName ?? ''),
      hasNativeAmqp10: isRelease4(String(version)) || isWarren,
      user: String(who.value['name']),
      isAdministrator: tags.includes('administrator'),
      tags,
      listeners: objects(listeners).map(({ protocol }) => String(protocol)),
      amqpPort: portOf('amqp'),
      amqpPorts: objects(listeners)
        .filter(({ protocol }) => protocol === 'amqp' || protocol === 'amqp/ssl')
        .map(({ port }) => Number(port)),
      nodeHosts: [...new Set(objects(listeners).flatMap(({ node }) => String(node).split('@')[1] ?? []))],
      streamPorts: { plain: portOf('stream'), tls: portOf('stream/ssl') },
      exchangeTypes: Array.isArray(types) ? objects(types).map(({ name }) => String(name)) : undefined,
    })
  }

  async definitions(): Promise<Result<JsonObject, string>> {
    const answer = await this.#ask('/definitions')
    if (!answer.ok) return answer
    return isJsonObject(answer.value) ? ok(answer.value) : fail(`${this.address.shown}: ${NOT_RABBITMQ}`)
  }

  /** Imports definitions. Existing objects are kept. */
  async define(definitions: JsonObject): Promise<Result<void, string>> {
    const answer = await this.#ask('/definitions', { method: 'POST', body: stringifyJson(definitions) })
    return answer.ok ? ok(undefined) : answer
  }

  /** A queue is deleted only if it is empty. */
  remove(kind: 'queues' | 'exchanges' | 'policies', { vhost, name }: NamedQueue): Promise<Result<unknown, string>> {
    return this.#ask(`${pathOf(kind, vhost, name)}${kind === 'queues' ? '?if-empty=true' : ''}`, { method: 'DELETE' })
  }

  /** Sends a request to the path with these segments. The result is undefined if the object or route does not exist. */
  async request(
    method: 'GET' | 'PUT' | 'POST' | 'DELETE',
    segments: readonly string[],
    body?: JsonObject,
  ): Promise<Result<Json | undefined, string>> {
    const answer = await this.#ask(pathOf(...segments), { method, ...(body && { body: stringifyJson(body) }) })
    return answer.status === 404 ? ok(undefined) : answer
  }

  /** The objects at the path with these segments, or undefined if the path does not exist. */
  async objectsAt(...segments: readonly string[]): Promise<Result<readonly JsonObject[] | undefined, string>> {
    const answer = await this.request('GET', segments)
    return answer.ok ? ok(answer.value === undefined ? undefined : objects(answer.value)) : answer
  }

  /**
   * True during an alarm, while a node is down, and if RabbitMQ cannot be asked. A quorum queue that has lost its majority
   * neither confirms nor nacks, and raises no alarm.
   */
  async mayWithholdConfirms(): Promise<boolean> {
    if (!(await this.#ask('/health/checks/alarms')).ok) return true
    const isDown = (node: JsonObject): boolean => node['running'] !== true
    const hasStoppedNode = await this.#list('/nodes?columns=name,running', (nodes) => nodes.some(isDown))
    return !hasStoppedNode.ok || hasStoppedNode.value
  }

  /** The counts are up to five seconds old. */
  queues(): Promise<Result<readonly RabbitmqQueue[], string>> {
    return this.#list(`/queues?columns=${QUEUE_COLUMNS}`, (queues) => queues.map(readQueue))
  }

  consumers(): Promise<Result<readonly RabbitmqConsumer[], string>> {
    const path =
      '/consumers?columns=queue.name,queue.vhost,arguments,exclusive,channel_details.user,channel_details.peer_host'
    return this.#list(path, (consumers) => consumers.flatMap((consumer) => readConsumer(consumer) ?? []))
  }

  /** The plugin stores messages per node, and counts only those of the node that answers. */
  delayedExchanges(): Promise<Result<readonly DelayedExchange[], string>> {
    return this.#list('/exchanges?columns=vhost,name,type,messages_delayed', (exchanges) =>
      exchanges
        .filter(({ type }) => type === 'x-delayed-message')
        .map((one) => ({ ...namesOf(one), messages: numberIn(one, 'messages_delayed') })),
    )
  }

  /**
   * Publish counts by `keyOf` vhost and exchange. They are a few seconds old, and absent if statistics are disabled.
   */
  publishedThrough(): Promise<Result<ReadonlyMap<string, number>, string>> {
    return this.#list('/exchanges?columns=vhost,name,message_stats.publish_in', (exchanges) => {
      const counted = exchanges.filter((exchange) => isJsonObject(exchange['message_stats']))
      return new Map(
        counted.map((one) => [keyOf(one['vhost'], one['name']), numberIn(one, 'message_stats', 'publish_in')]),
      )
    })
  }

  /** Undefined if this release cannot list them: its plugin answers, but lacks the route. */
  async tracking({ vhost, name }: NamedQueue): Promise<Result<RabbitmqTracking | undefined, string>> {
    const answer = await this.#ask(pathOf('stream', vhost, name, 'tracking'))
    // An unknown path goes to RabbitMQ's file server, which responds with 400 if it contains an encoded slash.
    const plugin = answer.status === 404 || answer.status === 400 ? await this.#ask('/stream/publishers') : undefined
    if (plugin?.ok === true) return ok(undefined)
    if (!answer.ok)
      return fail(
        `cannot read the stored offsets: ${plugin?.status === 404 ? NO_STREAM_API : (plugin?.error ?? answer.error)}`,
      )
    const { offsets, writers } = isJsonObject(answer.value) ? answer.value : {}
    const integers = <Value>(values: Json | undefined, read: (digits: string) => Value) =>
      new Map(
        Object.entries(isJsonObject(values) ? values : {}).map(([key, value]) => [key, read(stringifyJson(value))]),
      )
    return ok({ offsets: integers(offsets, Number), sequences: integers(writers, BigInt) })
  }

  /** Whether an AMQP 1.0 client has logged in to a running node since that node started. */
  async hasAmqp10Logins(): Promise<Result<boolean, string>> {
    const nodes = await this.#list('/nodes?columns=name,running', (all) =>
      all.filter(({ running }) => running !== false),
    )
    if (!nodes.ok) return nodes
    for (const { name } of nodes.value) {
      const found = await this.#list(`/auth/attempts/${encodeURIComponent(String(name))}`, (rows) =>
        rows.some((row) => row['protocol'] === 'amqp10' && numberIn(row, 'auth_attempts_succeeded') > 0),
      )
      if (!found.ok || found.value) return found
    }
    return ok(false)
  }

  nodeCount(): Promise<Result<number, string>> {
    return this.#list('/nodes?columns=name', (nodes) => nodes.length)
  }

  /** When the most recently started node started, in milliseconds since 1970 on this machine's clock. */
  startedMs(): Promise<Result<number, string>> {
    return this.#list('/nodes?columns=name,uptime', (nodes) =>
      Math.max(0, ...nodes.map((node) => Date.now() - numberIn(node, 'uptime'))),
    )
  }

  /** The user, peer host and connection name of each connection. A plugin's connection within RabbitMQ has no host. */
  connections(): Promise<Result<readonly ListedConnection[], string>> {
    return this.#list('/connections?columns=user,peer_host,vhost,client_properties.connection_name', (connections) =>
      connections.map(({ user, peer_host: host, vhost, client_properties: properties }) => ({
        user: String(user),
        host: hostOf(host),
        vhost: String(vhost),
        name: isJsonObject(properties) ? String(properties['connection_name'] ?? '') : '',
      })),
    )
  }

  async #list<Value>(path: string, read: (items: readonly JsonObject[]) => Value): Promise<Result<Value, string>> {
    const answer = await this.#ask(path)
    return answer.ok ? ok(read(objects(answer.value))) : answer
  }

  async #ask(
    path: string,
    request: { readonly method?: string; readonly body?: string } = {},
  ): Promise<Result<Json, string> & { readonly status?: number }> {
    const { shown, user, password } = this.address
    const headers = {
      authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
      'content-type': 'application/json',
    }
    try {
      const { status, text } = await this.#client.request(`${shown}/api${path}`, { ...request, headers })
      if (status >= 200 && status < 300) return ok(text === '' ? null : (parseTrustedJson(text) as Json))
      return { ...fail(`${shown}: ${this.#refusalInRabbitmqText(status, text)}`), status }
    } catch (error) {
      return fail(`${shown}: ${reasonOf(error)}`)
    }
  }

  /** RabbitMQ distinguishes the causes of one status only in the text of its response. */
  #refusalInRabbitmqText(status: number, text: string): string {
    const { user } = this.address
    if (status === 401 && !/not_authorised.*(?:tag|administrator|monitor)/i.test(text))
      return `login failed for user "${user}": the user name or password is wrong, or the user has no management tag`
    if (status === 401 || status === 403)
      return `access refused: user "${user}" needs the tag administrator on RabbitMQ`
    if (status === 400 && text.includes('Stats in management UI are disabled')) return NO_STATISTICS
    if (status === 404) return NOT_FOUND
    return `request failed with status ${status}: ${text.slice(0, 500)}`
  }
}

function readQueue(queue: JsonObject): RabbitmqQueue {
  const { effective_policy_definition: policy, arguments: given } = queue
  const declared = Object.entries(isJsonObject(given) ? given : {}).map(([key, value]) => [
    key.replace(/^x-/, ''),
    value,
  ])
  return {
    ...namesOf(queue),
    type: String(queue['type'] ?? 'classic'),
    messages: numberIn(queue, 'messages'),
    messageBytes: numberIn(queue, 'message_bytes'),
    settings: { ...(isJsonObject(policy) ? policy : {}), ...Object.fromEntries(declared) },
    isPolled: GET_COUNTERS.some((counter) => numberIn(queue, 'message_stats', counter) > 0),
    wasPolledEmpty: numberIn(queue, 'message_stats', 'get_empty') > 0,
    fetched: numberIn(queue, 'message_stats', 'get') + numberIn(queue, 'message_stats', 'get_no_ack'),
    isCounted: typeof queue['messages'] === 'number',
    published: numberIn(queue, 'message_stats', 'publish_details', 'rate'),
    isTemporary: queue['exclusive'] === true || queue['auto_delete'] === true,
    isMirrored: isJsonObject(policy) && policy['ha-mode'] !== undefined,
  }
}

function readConsumer({
  queue,
  arguments: given,
  exclusive,
  channel_details: channel,
}: JsonObject): RabbitmqConsumer | undefined {
  if (!isJsonObject(queue)) return undefined
  const { vhost, name } = namesOf(queue)
  const { user = '', peer_host: host } = isJsonObject(channel) ? channel : {}
  const client = { user: String(user), host: hostOf(host) }
  return { vhost, queue: name, isExclusive: exclusive === true, arguments: isJsonObject(given) ? given : {}, ...client }
}

function hostOf(host: Json | undefined): string {
  return typeof host === 'string' && host !== 'unknown' ? host : ''
}

function pathOf(...segments: readonly string[]): string {
  return `/${segments.map(encodeURIComponent).join('/')}`
}

function namesOf({ vhost, name }: JsonObject): NamedQueue {
  return { vhost: String(vhost), name: String(name) }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof HttpClientError)) return error instanceof SyntaxError ? NOT_RABBITMQ : errorMessage(error)
  if (error.isTimeout) return `no response within ${ANSWER_MS / 1000} seconds`
  const cause = error.cause as NodeJS.ErrnoException
  return NETWORK_ERRORS[cause.code ?? ''] ?? withAddressAdvice(cause)
}

function objects(value: Json | undefined): readonly JsonObject[] {
  return Array.isArray(value) ? (value as readonly Json[]).filter(isJsonObject) : []
}

/** Returns 0 for a missing value. */
function numberIn(value: JsonObject, ...path: readonly string[]): number {
  let found: Json | undefined = value
  for (const key of path) found = isJsonObject(found) ? found[key] : undefined
  return typeof found === 'number' ? found : 0
}
