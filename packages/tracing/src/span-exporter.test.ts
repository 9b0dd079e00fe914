import type { Span } from '@warren/broker'
import type { Log, LogFields, NodeName } from '@warren/kernel'
import { until } from '@warren/testkit/nodes'
import { SpanReceiver } from '@warren/testkit/services'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { TracingConfig } from '../../config/src/settings/tracing-settings.ts'
import { openExporter, SpanExporter } from './span-exporter.ts'

const TLS = {
  caCertFile: undefined,
  certFile: undefined,
  keyFile: undefined,
  password: undefined,
  verifies: true,
  serverName: undefined,
  minVersion: 'TLSv1.2' as const,
  maxVersion: 'TLSv1.3' as const,
  ciphers: undefined,
  depth: 10,
}
const SENDER = { name: 'warren', version: '1', attributes: { 'service.name': 'broker' } }

const span: Span = {
  traceId: '4bf92f3577b34da6a3ce929d0e0e4736',
  spanId: '00f067aa0ba902b7',
  parentId: '00f067aa0ba902b8',
  traceState: 'a=1',
  kind: 'producer',
  name: 'publish häns',
  startMs: 1_700_000_000_000.5,
  endMs: 1_700_000_000_002,
  attributes: { text: 'ö', count: 5, yes: true, names: ['a', 'b'], none: undefined },
  problem: 'refused',
}

async function opened(config: Partial<TracingConfig> = {}) {
  const receiver = await SpanReceiver.open()
  const lines: string[] = []
  const write = (text: string, fields: LogFields = {}) => void lines.push(`${text} ${String(fields['reason'] ?? '')}`)
  const log: Log = { debug: write, info: write, warn: write, error: write, scope: () => log }
  const { address } = receiver
  const exporter = new SpanExporter({
    log,
    sender: SENDER,
    pauseMs: 5,
    config: {
      address,
      shownAddress: address,
      isJson: false,
      headers: {},
      timeoutMs: 5_000,
      attributes: {},
      tls: TLS,
      ...config,
    },
  })
  onTestFinished(async () => {
    await exporter.stop()
    receiver.close()
  })
  return { receiver, exporter, lines, log }
}

/** A stopping exporter gives up after two seconds, which a stall of this process must not use up. */
function holdDeadlines(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
}

test.each([
  [false, 'application/x-protobuf'],
  [true, 'application/json'],
])('a span arrives as it was, in JSON: %s', async (isJson, type) => {
  const { receiver, exporter } = await opened({ isJson, headers: { authorization: 'Bearer x' } })
  exporter.take(span)
  await until('it has come', () => receiver.spans.length === 1)
  expect(receiver.requests[0]?.headers).toMatchObject({ 'content-type': type, authorization: 'Bearer x' })
  expect(receiver.spans[0]).toEqual({
    traceId: span.traceId,
    spanId: span.spanId,
    parentSpanId: span.parentId,
    name: span.name,
    kind: 4,
    startMs: span.startMs,
    endMs: span.endMs,
    attributes: { text: 'ö', count: 5, yes: true, names: ['a', 'b'] },
    status: { code: 2, message: 'refused' },
    service: { 'service.name': 'broker' },
  })
  await until('it is counted', () => exporter.counts.sent === 1)
})

test.each([
  [false, Buffer.from([0x0a, 0x07, 0x08, 0x02, 0x12, 0x03, ...Buffer.from('old')])],
  [true, '{"partialSuccess":{"rejectedSpans":"2","errorMessage":"old"}}'],
])('spans that a partial success rejects count as lost and are not sent again, in JSON: %s', async (isJson, body) => {
  const { receiver, exporter, lines } = await opened({ isJson })
  receiver.body = body
  holdDeadlines()
  for (let taken = 0; taken < 3; taken += 1) exporter.take(span)
  await exporter.stop()
  expect([exporter.counts, receiver.requests.length]).toEqual([{ sent: 1, lost: 2 }, 1])
  expect(lines).toEqual([expect.stringContaining('rejected 2 of 3 spans: old')])
})

test('a collector that is busy gets the same spans again, and the log says so once', async () => {
  const { receiver, exporter, lines } = await opened()
  receiver.status = 503
  exporter.take(span)
  await until('it has been asked twice', () => receiver.requests.length >= 2)
  receiver.status = 200
  await until('it has them', () => exporter.counts.sent === 1)
  expect([receiver.spans.length, exporter.counts.lost]).toEqual([1, 0])
  expect(lines).toEqual([
    'trace export failed: spans may be dropped the collector responded with status 503',
    'trace export resumed ',
  ])
})

test('what a collector refuses is lost, and counted', async () => {
  const { receiver, exporter, lines } = await opened()
  receiver.status = 400
  exporter.take(span)
  exporter.take(span)
  await until('both are lost', () => exporter.counts.lost === 2)
  expect([receiver.requests.length, lines.length]).toEqual([1, 1])
})

test('a collector that never answers costs spans, not memory', async () => {
  const { receiver, exporter, lines } = await opened({ timeoutMs: 100 })
  receiver.status = undefined
  for (let i = 0; i < 20_000; i += 1) exporter.take(span)
  expect(exporter.counts.lost).toBe(20_000 - 8_192)
  await until('it has been asked', () => receiver.requests.length > 0)
  const askedCount = receiver.requests.length
  await exporter.stop()
  expect(receiver.requests.length - askedCount, 'no wait for each batch').toBeLessThanOrEqual(2)
  expect(exporter.counts).toEqual({ sent: 0, lost: 20_000 })
  expect(lines).toEqual(['trace export failed: spans may be dropped the span buffer is full'])
})

test('what is left when the node stops is sent', async () => {
  const { receiver, exporter } = await opened()
  holdDeadlines()
  for (let i = 0; i < 300; i += 1) exporter.take(span)
  await exporter.stop()
  expect([receiver.spans.length, exporter.counts]).toEqual([300, { sent: 300, lost: 0 }])
})

test('without a collector the log says once why there are no traces', async () => {
  const { log, lines } = await opened()
  const nobody = openExporter(undefined, { name: 'rabbit@a' as NodeName, log })
  nobody.take(span)
  nobody.take(span)
  expect([lines.length, nobody.counts]).toEqual([1, { sent: 0, lost: 2 }])
})
