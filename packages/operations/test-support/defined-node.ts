/** A node whose real metadata is set up from the objects of a definitions file. */

import type { QueueName, Result, VhostName } from '@warren/kernel'
import { expect } from 'vitest'
import { foundCluster, startMember } from '../../control/test-support/fake-cluster.ts'
import { FakeNode } from '../../control/test-support/fake-node.ts'
import { commandsFor } from '../src/definitions/commands-for.ts'
import { SECTIONS } from '../src/definitions/definition-document.ts'
import type { JsonObject } from '../src/registry/fields.ts'
import { answerPeer } from '../src/registry.ts'

type FakePlace = { readonly node: FakeNode; readonly app: FakeNode['running'] }

/** The only member, `rabbit@a`, of a cluster with the vhosts `/` and `other`. The result is the context of ctl. */
export function definedNode(definitions = {}) {
  const node = new FakeNode()
  const place = { node, app: node.running }
  foundCluster(node, { members: ['a'] })
  define(place, { vhosts: [{ name: 'other' }] })
  define(place, definitions)
  return place
}

/** Adds the member `rabbit@b`, which shares the metadata and answers forwarded actions. */
export function addPeer(place: FakePlace) {
  const node = new FakeNode('b')
  startMember(place.node, 'b')
  node.running.metadata = place.app.metadata
  place.app.peer = (query) => answerPeer(node, query)
  return { node, app: node.running }
}

export function disconnectPeer({ app }: FakePlace): void {
  app.peer = () => Promise.reject(new Error('timeout'))
}

export function define(place: FakePlace, definitions: Record<string, readonly JsonObject[]>): void {
  for (const section of SECTIONS) {
    for (const item of definitions[section] ?? []) {
      const { commands } = succeeded(commandsFor(place, section, item, { isCopy: true }))
      for (const command of commands) succeeded(place.app.do(command))
    }
  }
}

/** The context of the HTTP user `ann`, who has access to the vhost `/` only. */
export function asAnn(place: FakePlace, tag = 'management') {
  const tags = { isMonitor: tag !== 'management', isAdministrator: tag === 'administrator' }
  return {
    ...place,
    user: { principal: { name: 'ann', tags: [tag] }, ...tags, seesVhost: (vhost: string) => vhost === '/' },
  }
}

export function succeeded<Value>(result: Result<Value, unknown>) {
  if (!result.ok) throw new Error(`unexpected failure: ${JSON.stringify(result.error)}`)
  return result.value
}

/** Matches the outcome of an action that has failed with this kind of error. */
export function failure(kind: string, text = '') {
  return { ok: false, error: { kind, text: expect.stringContaining(text) } }
}

/** Matches a list with one text for each part. */
export const containing = (parts: readonly string[]) => parts.map((part) => expect.stringContaining(part))
export const namesOf = (items: Iterable<{ name: string }>) => Array.from(items, ({ name }) => name)
export const recordOf = ({ app }: FakePlace, name: string) => app.metadata.queue('/' as VhostName, name as QueueName)

export const queue = (name: string, table = {}) => ({ vhost: '/', name, arguments: table })
export const stream = (name: string) => queue(name, { 'x-queue-type': 'stream' })
export const exchange = (name: string, type = 'direct', table = {}) => ({ vhost: '/', name, type, arguments: table })
export const delayedExchange = (name: string) => exchange(name, 'x-delayed-message', { 'x-delayed-type': 'direct' })
export const binding = (source: string, destination: string, fields = {}) => ({
  vhost: '/',
  source,
  destination,
  destination_type: 'queue',
  ...fields,
})
export const exchangeBinding = (source: string, destination: string) =>
  binding(source, destination, { destination_type: 'exchange' })
export const policy = (name: string, pattern: string, definition = { 'max-length': 5 }, fields = {}) => ({
  vhost: '/',
  name,
  pattern,
  definition,
  'apply-to': 'all',
  ...fields,
})
export const operatorPolicy = (name: string, pattern: string, definition = { 'max-length': 5 }, priority = 0) => ({
  vhost: '/',
  component: 'operator_policy',
  name,
  value: { pattern, definition, priority },
})
export const upstream = (name: string) => ({
  vhost: '/',
  component: 'federation-upstream',
  name,
  value: { uri: 'amqp://' },
})
export const queueLimit = (count: number) => ({
  vhost: '/',
  component: 'vhost-limits',
  name: 'limits',
  value: { 'max-queues': count },
})
export const user = (name: string, password = 'secret', tags = []) => ({
  name,
  password_hash: `hash of ${password}`,
  tags,
})
export const permission = (name: string, patterns = {}) => ({
  vhost: '/',
  user: name,
  configure: '.*',
  write: '.*',
  read: '.*',
  ...patterns,
})
export const topicPermission = (name: string, fields = {}) => ({
  vhost: '/',
  user: name,
  exchange: 'amq.topic',
  write: '^eu',
  read: '^us',
  ...fields,
})
export const inOther = (item: object) => ({ ...item, vhost: 'other' })

/** Gives the node an MQTT service with these operations. */
export function serveMqtt({ app }: FakePlace, operations: object): void {
  const broker = { extension: () => ({ operations }) }
  Object.assign(app, { servingBroker: broker, clients: { ...app.clients, ...broker } })
}

export const connectionFacts = (serial: number, name: string, owner: string, vhost = '/') => ({
  serial,
  name,
  user: owner,
  vhost,
  transport: {},
  clientProperties: [],
})
