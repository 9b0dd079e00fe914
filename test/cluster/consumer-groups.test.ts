// Consumer groups, super streams and compaction on three real nodes, with amqplib, pika and the stream client.
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { open } from '@warren/testkit/clients'
import { type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import streamClient from 'rabbitmq-stream-js-client'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const PYTHON = '/usr/bin/python3'
const hasPika = existsSync(PYTHON) && spawnSync(PYTHON, ['-c', 'import pika']).status === 0
const KEYS = Array.from({ length: 12 }, (_, index) => `key-${index}`)
let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true, protocols: ['stream'] })
})
afterAll(() => cluster.close())

async function channelOn(number) {
  const connection = await open(cluster.node(number).uri)
  connection.on('error', () => {})
  onTestFinished(() => connection.close().catch(() => {}))
  const channel = await connection.createConfirmChannel()
  await channel.prefetch(20)
  return channel
}

async function consume(number, queue, given, take) {
  const channel = await channelOn(number)
  const received = (message) => {
    if (take(message) !== 'ignored') channel.ack(message)
  }
  await channel.consume(queue, received, { arguments: { 'x-stream-offset': 'first', ...given } })
  return channel
}

const ctl = async (...words) => JSON.parse(await cluster.node(2).mustCtl(...words, '--formatter', 'json', '--quiet'))
const declareStream = (channel, name, more = {}) =>
  channel.assertQueue(name, { arguments: { 'x-queue-type': 'stream', ...more } })

/** Publishes numbered messages for each key until it is stopped. */
async function startLoad(number, exchange) {
  const channel = await channelOn(number)
  const load = { rounds: 0, isStopped: false }
  const running = (async () => {
    for (; !load.isStopped; load.rounds += 1) {
      for (const key of KEYS) {
        channel.publish(exchange, '', Buffer.from(`${key} ${load.rounds}`), {
          headers: { 'x-stream-key': key, number: load.rounds },
        })
      }
      await channel.waitForConfirms()
    }
  })()
  return {
    async flows() {
      const goal = load.rounds + 5
      await until('more messages are confirmed', () => load.rounds >= goal)
    },
    async stop() {
      load.isStopped = true
      await running
      return load.rounds
    },
  }
}

/** Follows a group. Only a message that is marked as redelivered may come again, and none may come early. */
function orderChecker() {
  const next = new Map(KEYS.map((key) => [key, 0]))
  const faults = []
  const take = ({ content, fields }) => {
    const [key, text] = content.toString().split(' ')
    const number = Number(text)
    if (number === next.get(key)) next.set(key, number + 1)
    else if (number > next.get(key) || !fields.redelivered) faults.push(`${content}, expected ${next.get(key)}`)
  }
  const reaches = async (rounds) => {
    await until(
      'the group has all messages',
      () => faults.length > 0 || [...next.values()].every((count) => count === rounds),
    )
    expect(faults).toEqual([])
  }
  return { take, reaches }
}

test('each key stays in order while members join and partitions are added, and again after a rewind', async () => {
  await cluster.node(1).mustCtl('add_super_stream', 'orders', '--partitions', '3')
  const leaders = await Promise.all([0, 1, 2].map((index) => queueFacts(cluster.node(1), `orders-${index}`, 'leader')))
  expect(new Set(leaders.map(({ leader }) => leader)).size).toBe(3)
  let checker = orderChecker()
  const partitions = new Set()
  const member = (number) =>
    consume(number, 'orders', { 'x-stream-group': 'billing' }, (message) => {
      partitions.add(message.properties.headers['x-stream-partition'])
      checker.take(message)
    })
  await (await consume(1, 'orders', { 'x-stream-group': 'stopped' }, () => {})).close()
  const load = await startLoad(2, 'orders')
  const members = [await member(1)]
  await load.flows()
  members.push(await member(3))
  expect((await cluster.node(1).ctl('grow_super_stream', 'orders', '4')).stderr).toContain('must be a multiple')
  await cluster.node(1).mustCtl('grow_super_stream', 'orders', '6')
  await load.flows()
  const rounds = await load.stop()
  await checker.reaches(rounds)
  expect(partitions.size).toBeGreaterThan(3)
  const lag = async (group = 'billing') =>
    (await ctl('list_stream_lag', 'orders')).reduce((sum, row) => sum + (row.group === group ? row.lag : 0), 0)
  expect(await lag('stopped')).toBe(rounds * KEYS.length)
  await until('the acknowledgements are committed', async () => (await lag()) === 0)

  for (const channel of members) await channel.close()
  await ctl('rewind_stream_group', 'orders', 'billing', '2000-01-01T00:00:00Z')
  expect(await lag()).toBe(rounds * KEYS.length)
  checker = orderChecker()
  await member(2)
  await checker.reaches(rounds)
})

test.runIf(hasPika)('pika reads a super stream in a group, with a SQL filter and a dead-letter exchange', async () => {
  const given = [
    join(import.meta.dirname, 'pika-group.py'),
    String(cluster.node(3).options.amqpPort),
    String(KEYS.length * 3),
  ]
  const { stdout } = await promisify(execFile)(PYTHON, given, { timeout: 60_000 })
  expect(stdout).toBe('key-0 2 rejected\n')
})

test('headers that AMQP 1.0 cannot express survive, and the stream client still reads the message', async () => {
  const channel = await channelOn(1)
  await declareStream(channel, 'nested')
  const headers = {
    text: 'a',
    table: { list: ['b', true] },
    price: { '!': 'decimal', value: { places: 2, digits: 1999 } },
  }
  channel.sendToQueue('nested', Buffer.from('body'), { headers })
  const received = []
  await consume(2, 'nested', {}, (message) => received.push(message.properties.headers))
  const login = { username: 'guest', password: 'guest', vhost: '/' }
  const client = await streamClient.connect({ hostname: '127.0.0.1', port: cluster.node(3).port('stream'), ...login })
  onTestFinished(() => client.close())
  const entries = []
  await client.declareConsumer({ stream: 'nested', offset: streamClient.Offset.first() }, (entry) =>
    entries.push(entry),
  )
  await until('both clients have the message', () => received.length + entries.length === 2)
  expect(received).toEqual([{ ...headers, 'x-stream-offset': 0 }])
  expect(entries).toMatchObject([{ content: Buffer.from('body'), applicationProperties: { text: 'a' } }])
})

test('compaction keeps the latest message of each key at its offset, and a group misses nothing by it', async () => {
  const channel = await channelOn(1)
  await declareStream(channel, 'prices', { 'x-stream-compaction-key': 'item' })
  for (const [item, price] of [
    ['tea', '1'],
    ['milk', '2'],
    ['tea', '3'],
    [undefined, '4'],
    ['milk', ''],
    ['rice', '5'],
  ]) {
    channel.sendToQueue('prices', Buffer.from(price), { headers: { item } })
  }
  await channel.waitForConfirms()
  await cluster.node(2).mustCtl('compact_stream', 'prices')
  const received = []
  await consume(1, 'prices', { 'x-stream-group': 'cache' }, ({ content, properties }) => {
    received.push(`${properties.headers['x-stream-offset']}=${content}`)
  })
  await until('the group has read all', async () => (await ctl('list_stream_lag', 'prices'))[0].offset === 5)
  expect(received).toEqual(['2=3', '3=4', '4=', '5=5'])
  expect(await ctl('list_stream_lag', 'prices')).toMatchObject([{ lag: 0, missed: 0 }])
})

test("a group skips nothing when a node with a member and a partition's leader is killed", async () => {
  await cluster.node(1).mustCtl('add_super_stream', 'events', '--partitions', '3')
  const checker = orderChecker()
  const counts = [0, 0]
  let isKilled = false
  for (const [index, number] of [1, 3].entries()) {
    await consume(number, 'events', { 'x-stream-group': 'audit' }, (message) => {
      // The last deliveries of the killed node could be read after their redeliveries.
      if (isKilled && number === 1) return 'ignored'
      counts[index] += 1
      return checker.take(message)
    })
  }
  const load = await startLoad(2, 'events')
  await until('both members receive', () => Math.min(...counts) > 20)
  isKilled = true
  await cluster.node(1).kill()
  await load.flows()
  await checker.reaches(await load.stop())
})
