// Declares and publishes on a running cluster, and enters each step in the manifest.
import type { Options } from 'amqplib'
import { type LocalNode, nodeNumber, queueFacts, until } from '../../nodes/index.ts'
import { callApi, withChannelOf } from '../fixture-clients.ts'
import type { Definition, Manifest, ManifestMessage, ManifestQueue } from '../manifest.ts'
import { PERSISTENT } from '../stored-queues.ts'

export interface FeatureFlagRow {
  readonly name: string
  readonly state: string
}

/** A persistent message for the default exchange. */
export function messageFor(queue: string, body: string, properties: Options.Publish = {}): ManifestMessage {
  return { exchange: '', routingKey: queue, body, properties: { ...PERSISTENT, ...properties } }
}

export function numbered(queue: string, count: number, from = 0): ManifestMessage[] {
  return Array.from({ length: count }, (_, index) => messageFor(queue, `${queue} ${from + index}`))
}

export function bodiesOf(messages: readonly ManifestMessage[]): string[] {
  return messages.map(({ body }) => body)
}

export class Recording {
  readonly nodes: readonly LocalNode[]
  readonly manifest: Manifest
  /** The HTTP port of the first node. */
  readonly #httpPort: number
  readonly #flags: readonly FeatureFlagRow[]

  constructor(nodes: readonly LocalNode[], httpPort: number, flags: readonly FeatureFlagRow[]) {
    this.nodes = nodes
    this.#httpPort = httpPort
    this.#flags = flags
    this.manifest = {
      disabledFlags: flags.filter(({ state }) => state !== 'enabled').map(({ name }) => name),
      // A new cluster has these.
      definitions: {
        vhosts: [{ name: '/' }],
        users: [{ name: 'guest', tags: ['administrator'] }],
        permissions: [{ vhost: '/', user: 'guest', configure: '.*', write: '.*', read: '.*' }],
      },
      passwords: {},
      queues: [],
      streams: [],
      delayed: [],
      retried: [],
      undecided: [],
      deduplicated: [],
      shovels: [],
      retained: [],
      sessions: [],
      saved: [],
      paused: [],
    }
  }

  node(number: number): LocalNode {
    return nodeNumber(this.nodes, number)
  }

  /** Whether the release has the feature flag, and the cluster has enabled it. */
  has(flag: string): boolean {
    return this.#flags.some(({ name, state }) => name === flag && state === 'enabled')
  }

  /** Whether the release has the feature flag, enabled or not. */
  knows(flag: string): boolean {
    return this.#flags.some(({ name }) => name === flag)
  }

  api(method: string, path: readonly string[], body?: unknown): Promise<unknown> {
    return callApi(this.#httpPort, method, path, body)
  }

  /** Enters a definition that was created in another way. */
  note(section: string, definition: Definition): void {
    const { definitions } = this.manifest
    definitions[section] = [...(definitions[section] ?? []), definition]
  }

  async define(section: string, path: readonly string[], definition: Definition): Promise<void> {
    await this.api('PUT', path, definition)
    this.note(section, definition)
  }

  policy(name: string, pattern: string, definition: Definition, priority = 0): Promise<void> {
    const policy = { vhost: '/', name, pattern, definition, priority, 'apply-to': 'queues' }
    return this.define('policies', ['policies', '/', name], policy)
  }

  parameter(component: string, name: string, value: Definition): Promise<void> {
    return this.define('parameters', ['parameters', component, '/', name], { vhost: '/', component, name, value })
  }

  exchange(name: string, type: string, args: Definition = {}, vhost = '/'): Promise<void> {
    return this.define('exchanges', ['exchanges', vhost, name], { vhost, name, type, durable: true, arguments: args })
  }

  async bind(source: string, destination: string, key: string, more: Definition = {}): Promise<void> {
    const defaults = { vhost: '/', destination_type: 'queue', arguments: {} }
    const binding = { ...defaults, source, destination, routing_key: key, ...more }
    const path = ['bindings', binding.vhost, 'e', source, binding.destination_type.charAt(0), destination]
    await this.api('POST', path, binding)
    this.note('bindings', binding)
  }

  /** Declares a durable queue or stream through `node`, which then leads it. */
  async declare(name: string, args: Definition = {}, { node = 1, vhost = '/' } = {}): Promise<void> {
    await withChannelOf(this.node(node), vhost, (channel) => channel.assertQueue(name, { arguments: args }))
    this.note('queues', { vhost, name, durable: true, arguments: args })
  }

  /** Enters the messages that a queue must have. */
  expect(name: string, messages: readonly ManifestMessage[], vhost = '/'): ManifestQueue {
    const queue = { vhost, name, messages }
    this.manifest.queues.push(queue)
    return queue
  }

  /** Resolves once all messages are confirmed. */
  publish(messages: readonly ManifestMessage[], { node = 1, vhost = '/' } = {}): Promise<void> {
    return withChannelOf(this.node(node), vhost, async (channel) => {
      for (const { exchange, routingKey, body, properties } of messages) {
        channel.publish(exchange, routingKey, Buffer.from(body), properties)
      }
      await channel.waitForConfirms()
    })
  }

  /** Gets the first `count` messages, and acknowledges those that `isDone` selects. The others are requeued. */
  acknowledge(queue: string, count: number, isDone: (index: number) => boolean = () => true): Promise<void> {
    return withChannelOf(this.node(1), '/', async (channel) => {
      for (let index = 0; index < count; index += 1) {
        const message = await channel.get(queue)
        if (message === false) throw new Error(`${queue} has no message ${index}`)
        if (isDone(index)) channel.ack(message)
      }
    })
  }

  awaitMessages(queue: string, count: number): Promise<void> {
    return until(`${queue} has ${count} messages`, async () => {
      return (await queueFacts(this.node(1), queue, 'messages'))?.messages === count
    })
  }

  /** `count` includes the leader. */
  awaitReplicas(queue: string, count: number): Promise<void> {
    return until(`${queue} has ${count} replicas in sync`, async () => {
      const mirrors = (await queueFacts(this.node(1), queue, 'synchronised_mirrors'))?.synchronised_mirrors
      return Array.isArray(mirrors) && mirrors.length === count - 1
    })
  }
}
