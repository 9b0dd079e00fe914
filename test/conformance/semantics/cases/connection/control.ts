// What clients notice of an operator's commands. One after the other: RabbitMQ's ctl takes a second and blocks the player.

import { greet, type Login, openVhost, startOk, tuneOk } from '@warren/testkit/clients'
import { array, bindQueue, CHANNEL_OPEN, consume, declareQueue, FLOW, get, table } from '../../methods.ts'
import type { Case, Script } from '../../script.ts'

/** A user of one's own with all rights in /. */
async function user(script: Script, name: string): Promise<void> {
  await script.control({ command: 'add_user', arguments: [name, name] })
  await script.control({ command: 'set_permissions', vhost: '/', arguments: [name, '.*', '.*', '.*'] })
}

/** What one more client is told when it opens its vhost. */
async function knock(script: Script, login: Login): Promise<void> {
  const b = await script.connect('b')
  await greet(b.client)
  await b.call(0, startOk(login))
  b.send(0, tuneOk(login))
  await b.call(0, openVhost(login.vhost ?? '/'))
}

const limits: readonly Case[] = [
  {
    name: 'a user has no more connections than it may have',
    async run(script) {
      await user(script, 'lea')
      await script.control({ command: 'set_user_limits', arguments: ['lea', '{"max-connections":1}'] })
      await script.client({ user: 'lea' })
      await knock(script, { user: 'lea' })
      await script.control({ command: 'delete_user', arguments: ['lea'] })
    },
  },
  {
    name: 'a vhost has no more connections than it may have',
    async run(script) {
      await script.control({ command: 'add_vhost', arguments: ['v8'] })
      await script.control({ command: 'set_permissions', vhost: 'v8', arguments: ['guest', '.*', '.*', '.*'] })
      await script.control({ command: 'set_vhost_limits', vhost: 'v8', arguments: ['{"max-connections":0}'] })
      await knock(script, { vhost: 'v8' })
      await script.control({ command: 'delete_vhost', arguments: ['v8'] })
    },
  },
  {
    name: 'a user has no more channels than it may have',
    async run(script) {
      await user(script, 'kim')
      await script.control({ command: 'set_user_limits', arguments: ['kim', '{"max-channels":2}'] })
      const a = await script.client({ user: 'kim' })
      await a.open(2)
      a.send(3, CHANNEL_OPEN)
      await a.next(0)
      await script.control({ command: 'delete_user', arguments: ['kim'] })
    },
  },
]

const tracing: readonly Case[] = [
  {
    name: 'what is published and delivered in a traced vhost is copied',
    async run(script) {
      await script.control({ command: 'add_vhost', arguments: ['v7'] })
      await script.control({ command: 'set_permissions', vhost: 'v7', arguments: ['guest', '.*', '.*', '.*'] })
      await script.control({ command: 'trace_on', vhost: 'v7' })
      const a = await script.client({ vhost: 'v7' })
      await a.calls(
        declareQueue('q'),
        declareQueue('traces'),
        bindQueue('q', 'amq.topic', 'a.#'),
        bindQueue('traces', 'amq.rabbitmq.trace', '#'),
      )
      const headers = table({ CC: array('b'), n: 1 })
      const properties = { contentType: 'text/plain', headers, deliveryMode: 2, priority: 3, timestamp: 5, appId: 'x' }
      a.publish(1, { exchange: 'amq.topic', routingKey: 'a.b', body: 'hello', properties })
      await a.calls(get('q'), get('q'))
      await script.control({ command: 'trace_off', vhost: 'v7' })
      a.publish(1, { exchange: 'amq.topic', routingKey: 'a.b', body: 'unseen' })
      await a.calls(get('traces'), get('traces'), get('traces'))
    },
  },
]

export const CONTROL: readonly Case[] = [
  ...limits,
  ...tracing,
  {
    name: 'deleting a user ends its connections',
    async run(script) {
      await user(script, 'tom')
      const a = await script.client({ user: 'tom' })
      await a.calls(FLOW)
      await script.control({ command: 'delete_user', arguments: ['tom'] })
      await a.next(0)
      await a.closed()
    },
  },
  {
    name: 'deleting a vhost ends its connections',
    async run(script) {
      await script.control({ command: 'add_vhost', arguments: ['v9'] })
      await script.control({ command: 'set_permissions', vhost: 'v9', arguments: ['guest', '.*', '.*', '.*'] })
      const a = await script.client({ vhost: 'v9' })
      await a.calls(FLOW)
      await script.control({ command: 'delete_vhost', arguments: ['v9'] })
      await a.next(0)
      await a.closed()
    },
  },
  {
    name: 'closing all connections gives the reason',
    async run(script) {
      const a = await script.client()
      await a.calls(FLOW)
      await script.control({ command: 'close_all_connections', arguments: ['for a reason'] })
      await a.next(0)
      await a.closed()
    },
  },
  {
    name: 'permissions taken away count for an open connection',
    async run(script) {
      await user(script, 'ann')
      const a = await script.client({ user: 'ann' })
      await a.calls(declareQueue('q'))
      await script.control({ command: 'set_permissions', vhost: '/', arguments: ['ann', '', '', ''] })
      await a.calls(FLOW)
      await a.open(2)
      await a.call(2, declareQueue('q2'))
      await a.open(3)
      await a.call(3, get('q'))
      await script.control({ command: 'clear_permissions', vhost: '/', arguments: ['ann'] })
      await a.open(4)
      await a.call(4, get('q'))
      await script.control({ command: 'delete_user', arguments: ['ann'] })
    },
  },
  {
    name: 'a changed password leaves an open connection alone',
    async run(script) {
      await user(script, 'eve')
      const a = await script.client({ user: 'eve' })
      await script.control({ command: 'change_password', arguments: ['eve', 'other'] })
      await a.calls(FLOW)
      const b = await script.client({ label: 'b', user: 'eve', password: 'other' })
      await b.calls(FLOW)
      await script.control({ command: 'delete_user', arguments: ['eve'] })
      await a.next(0)
      await b.next(0)
    },
  },
  {
    name: 'deleting a queue cancels its consumers',
    async run(script) {
      const a = await script.client()
      await a.calls(declareQueue('q'), consume('q', 't'))
      await script.control({ command: 'delete_queue', arguments: ['q'] })
      await a.next(1)
    },
  },
]
