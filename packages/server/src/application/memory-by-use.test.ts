/** The memory account of a broker in this process, as its clients and its operator see it. */
import { once } from 'node:events'
import { NodeMemory } from '@warren/resources'
import { connect } from 'amqplib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { startBroker } from '../index.ts'
import { ResourceMonitor } from './resource-monitor.ts'

const MIB = 1024 * 1024
const WAIT = { timeout: 10_000 }

async function start() {
  const broker = await startBroker({ http: true, protocols: ['web-stomp'] })
  onTestFinished(() => broker.stop())
  const get = (path: string): Promise<Response> =>
    fetch(`${broker.httpUrl}/${path}`, { headers: { authorization: `Basic ${btoa('guest:guest')}` } })
  return { broker, get }
}

test('an incomplete WebSocket message counts as input until it ends, or its connection does', async () => {
  const { broker, get } = await start()
  const [{ name }] = await (await get('api/nodes')).json()
  const inputBytes = async () => (await (await get(`api/nodes/${name}?memory=true`)).json()).memory_by_use.input.bytes
  const socket = new WebSocket(broker.urls['web-stomp'], 'v12.stomp')
  await once(socket, 'open')
  socket.send('CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\n\n\0')
  await once(socket, 'message')
  const beginMessage = async (): Promise<void> => {
    socket.send(`SEND\ndestination:/queue/q\nreceipt:r\n\n${'x'.repeat(2 * MIB)}`, { fin: false })
    await vi.waitFor(async () => expect(await inputBytes()).toBeGreaterThan(1.5 * MIB), WAIT)
  }
  await beginMessage()
  socket.send('\0')
  expect(String(await once(socket, 'message'))).toMatch(/^RECEIPT/)
  await vi.waitFor(async () => expect(await inputBytes()).toBe(0), WAIT)
  await beginMessage()
  socket.terminate()
  await vi.waitFor(async () => expect(await inputBytes()).toBe(0), WAIT)
})

test('a full heap refuses new definitions, and a consumer can still declare the existing ones and drain', async () => {
  const { broker } = await start()
  const connection = await connect(broker.url)
  const openChannel = async () => (await connection.createChannel()).on('error', () => undefined)
  const declare = async () => {
    const channel = await openChannel()
    await channel.assertExchange('x', 'topic')
    await channel.assertQueue('q')
    await channel.bindQueue('q', 'x', 'key')
    return channel
  }
  const publisher = await declare()
  publisher.publish('x', 'key', Buffer.from('m'))
  await publisher.close()
  const isHeapFull = vi.spyOn(ResourceMonitor.prototype, 'isHeapFull', 'get').mockReturnValue(true)
  onTestFinished(() => isHeapFull.mockRestore())
  const refusal = /406.*memory is used up/
  await expect((await openChannel()).assertQueue('new')).rejects.toThrow(refusal)
  await expect((await openChannel()).assertExchange('new', 'topic')).rejects.toThrow(refusal)
  await expect((await openChannel()).bindQueue('q', 'x', 'new')).rejects.toThrow(refusal)
  const consumer = await declare()
  expect(String((await consumer.get('q')).content)).toBe('m')
  await consumer.deleteQueue('q')
  await connection.close()
})

test('a vhost that fills the share of definitions is refused over AMQP and HTTP, and another one continues', async () => {
  const broker = await startBroker({ http: true })
  onTestFinished(() => broker.stop())
  const put = (path: string, body: object): Promise<Response> =>
    fetch(`${broker.httpUrl}/api/${path}`, {
      method: 'PUT',
      headers: { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
  await put('vhosts/tenant', {})
  await put('permissions/tenant/guest', { configure: '.*', write: '.*', read: '.*' })
  const { setLimit } = NodeMemory.prototype
  const limited = vi.spyOn(NodeMemory.prototype, 'setLimit').mockImplementation(function (use, bytes) {
    setLimit.call(this, use, use === 'definition' ? MIB : bytes)
  })
  onTestFinished(() => limited.mockRestore())
  await vi.waitFor(() => expect(limited).toHaveBeenCalled(), WAIT)

  const definition = { 'ha-mode': 'nodes', 'ha-params': Array.from({ length: 2_000 }, (_, i) => `n@h${i}`) }
  let response = new Response()
  for (let i = 0; response.ok && i < 20; i += 1)
    response = await put(`policies/tenant/p${i}`, { pattern: '^none$', definition })
  const refusal = /in vhost 'tenant': the memory for definitions \(1048576 bytes\) is used up/
  expect(response.status).toBe(400)
  expect((await response.json()).reason).toMatch(refusal)

  const connection = await connect(`${broker.url}/tenant`)
  const channel = (await connection.createChannel()).on('error', () => undefined)
  await channel.assertQueue('events')
  const bindAll = async () => {
    for (let i = 0; i < 20; i += 1) await channel.bindQueue('events', 'amq.topic', `${i}`.padEnd(255, '.#'))
  }
  await expect(bindAll()).rejects.toThrow(refusal)
  await connection.close()
  expect((await put('queues/%2F/modest', {})).status).toBe(201)
})
