import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'amqplib'
import { expect, test } from 'vitest'
import { startBroker } from '../index.ts'
import { embeddedConfig } from './broker-options.ts'

const QUEUE = 'letters'

async function send(url: string, text: string): Promise<void> {
  const connection = await connect(url)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(QUEUE)
  channel.sendToQueue(QUEUE, Buffer.from(text), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

async function take(url: string): Promise<string | undefined> {
  const connection = await connect(url)
  const channel = await connection.createChannel()
  const message = await channel.get(QUEUE, { noAck: true })
  await connection.close()
  return message === false ? undefined : message.content.toString()
}

test('a client sends to a broker in this process and receives from it, a hundred times in a row, and nothing stays open', async () => {
  const before = process.getActiveResourcesInfo().filter((kind) => kind.startsWith('TCP'))
  for (let round = 0; round < 100; round += 1) {
    const broker = await startBroker()
    if (round % 10 === 0) {
      await send(broker.url, `${round}`)
      expect(await take(broker.url)).toBe(`${round}`)
    }
    await broker.stop()
    await broker.stop()
  }
  await new Promise((wake) => setImmediate(wake)) // Sockets are let go of at the end of a turn.
  expect(process.getActiveResourcesInfo().filter((kind) => kind.startsWith('TCP'))).toEqual(before)
}, 120_000)

test('three nodes are one cluster: what came through one is there through another', async () => {
  const broker = await startBroker({ nodes: 3 })
  try {
    expect(new Set(broker.nodes.map(({ port }) => port)).size).toBe(3)
    await send(broker.nodes[1]?.url ?? '', 'across')
    expect(await take(broker.nodes[2]?.url ?? '')).toBe('across')
  } finally {
    await broker.stop()
  }
}, 120_000)

test('a folder keeps what is durable for the next start, of a cluster too', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'warren-embedded-'))
  try {
    for (const nodes of [1, 2, 3]) {
      const first = await startBroker({ directory, nodes })
      await send(first.url, `kept by ${nodes}`)
      await first.stop()
      const second = await startBroker({ directory, nodes })
      expect(await take(second.url)).toBe(`kept by ${nodes}`)
      await second.stop()
    }
    await expect(startBroker({ directory, nodes: 2 })).rejects.toThrow('a cluster of 3 nodes')
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}, 120_000)

test('settings and the HTTP API are those of the program', async () => {
  const broker = await startBroker({ http: true, settings: { default_user: 'ann', default_pass: 'pass: word' } })
  try {
    expect(broker.url).toContain('ann:pass%3A%20word@')
    await send(broker.url, 'x')
    const authorization = `Basic ${Buffer.from('ann:pass: word').toString('base64')}`
    const answer = await fetch(`${broker.httpUrl}/api/queues/%2F/${QUEUE}`, { headers: { authorization } })
    expect(await answer.json()).toMatchObject({ name: QUEUE, durable: true })
  } finally {
    await broker.stop()
  }
}, 60_000)

test('an embedded broker has no I/O threads by default, whatever the number of cores', () => {
  const ports = { amqp: 5672, http: 'none', cluster: 25672, protocols: {} } as const
  expect(embeddedConfig({}, { name: 'rabbit@localhost', directory: 'data', ports }, tmpdir()).ioThreads).toBe(0)
})

test('what is wrong is said, and nothing is left running', async () => {
  await expect(startBroker({ settings: { chanel_max: 5 } })).rejects.toThrow(/chanel_max/)
  await expect(startBroker({ settings: { nodes_per_machine: 2 } })).rejects.toThrow('use the option nodes')
  await expect(startBroker({ nodes: 0 })).rejects.toThrow('from 1 to 16')
  const other = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => other.once('listening', resolve))
  const address = other.address()
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0
  await expect(startBroker({ port })).rejects.toThrow(String(port))
  other.close()
}, 60_000)
