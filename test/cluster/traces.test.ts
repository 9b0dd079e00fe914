// Spans of real nodes, as a collector gets them: clients that carry a trace, and clients that know of none.

import { open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { SpanReceiver } from '@warren/testkit/services'
import type { ConsumeMessage } from 'amqplib'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736'
const PARENT = '00f067aa0ba902b7'
const traceparent = `00-${TRACE}-${PARENT}-01`

let receiver: SpanReceiver
let cluster: ProcessCluster

beforeAll(async () => {
  receiver = await SpanReceiver.open()
  vi.stubEnv('OTEL_EXPORTER_OTLP_ENDPOINT', receiver.address)
  vi.stubEnv('OTEL_RESOURCE_ATTRIBUTES', 'deployment.environment.name=test%20bench')
  cluster = await startCluster(3, { joined: true, flags: ['--metrics-port', '0'] })
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await cluster.close()
  receiver.close()
})

/** The first message that comes, which is acknowledged. */
async function consume(node: LocalNode, queue: string): Promise<ConsumeMessage> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const message = await new Promise<ConsumeMessage>((resolve) => {
    void channel.consume(queue, (got) => {
      if (got === null) return
      channel.ack(got)
      resolve(got)
    })
  })
  await channel.close()
  await connection.close()
  return message
}

async function publish(node: LocalNode, queue: string, headers: Readonly<Record<string, string>>): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  channel.sendToQueue(queue, Buffer.from('hello'), { persistent: true, headers })
  await channel.waitForConfirms()
  await connection.close()
}

async function declare(node: LocalNode, queue: string): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  await channel.assertQueue(queue, { durable: true })
  await connection.close()
}

test('published on one node, kept by another, consumed on a third: one trace, below the span of the client', async () => {
  const [first, second, third] = [cluster.node(1), cluster.node(2), cluster.node(3)]
  await first.mustCtl('set_policy', 'traced', '^traced', '{"trace-sampling-rate":0,"ha-mode":"all"}')
  await declare(second, 'traced')
  await publish(first, 'traced', { traceparent, tracestate: 'vendor=1' })
  const got = await consume(third, 'traced')
  expect(got.properties.headers).toMatchObject({ traceparent, tracestate: 'vendor=1' })
  await until('three spans have come', () => receiver.spans.length === 3)
  expect(receiver.told()).toEqual([
    `${first.name} publish traced`,
    `${second.name} wait traced`,
    `${second.name} deliver traced acknowledged`,
  ])
  for (const span of receiver.spans) {
    expect(span).toMatchObject({ traceId: TRACE, parentSpanId: PARENT })
    expect(span.service).toMatchObject({ 'service.name': 'warren', 'deployment.environment.name': 'test bench' })
  }
})

test('a client that knows of no trace has one begun for it, which its consumers can go on with', async () => {
  receiver.spans.length = 0
  const node = cluster.node(1)
  await node.mustCtl('set_policy', 'sampled', '^sampled', '{"trace-sampling-rate":1}')
  await declare(node, 'sampled')
  await publish(node, 'sampled', {})
  const got = await consume(node, 'sampled')
  await until('three spans have come', () => receiver.spans.length === 3)
  const root = receiver.spans.find(({ parentSpanId }) => parentSpanId === '')
  expect(root?.name).toBe('publish sampled')
  expect(got.properties.headers?.['traceparent']).toBe(`00-${root?.traceId}-${root?.spanId}-01`)
  expect(receiver.spans.filter(({ parentSpanId }) => parentSpanId === root?.spanId)).toHaveLength(2)
})

test('what is taken over goes on in its trace: the next leader tells how long it has waited', async () => {
  receiver.spans.length = 0
  const [survivor, victim] = [cluster.node(1), cluster.node(2)]
  await publish(survivor, 'traced', { traceparent })
  await victim.kill()
  await consume(survivor, 'traced')
  await until('its delivery is told', () => receiver.told().some((one) => one.includes('deliver traced')))
  expect(receiver.spans.every(({ traceId }) => traceId === TRACE)).toBe(true)
  expect(receiver.told().at(-1)).toMatch(/deliver traced acknowledged$/)
})

test('a collector that refuses costs spans, not messages, and the metrics tell', async () => {
  const node = cluster.node(1)
  receiver.status = 400
  await publish(node, 'sampled', { traceparent })
  await consume(node, 'sampled')
  const port = /"port":(\d+)[^{}]*"protocol":"http\/prometheus"|"protocol":"http\/prometheus"[^{}]*"port":(\d+)/.exec(
    JSON.stringify(await node.control('listeners', [])),
  )
  const metrics = async () => (await fetch(`http://127.0.0.1:${port?.[1] ?? port?.[2]}/metrics`)).text()
  await until('they are counted', async () => /trace_spans_lost_total [1-9]/.test(await metrics()))
  expect(node.logTail()).toContain('trace export failed')
})
