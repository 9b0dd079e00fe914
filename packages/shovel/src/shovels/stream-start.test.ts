import { expect, test } from 'vitest'
import { Refused } from '../client/client-connection.ts'
import { readShovel } from '../parameters/shovel-parameter.ts'
import { probeStream, sourceHashes } from './stream-start.ts'

function refusedProbe(code: number, text: string) {
  const connection = { listen: () => {}, call: () => Promise.reject(new Refused(code, text)) }
  const connections = { connect: async () => connection, drop: () => {} }
  const settings = readShovel({ 'src-uri': 'amqp://', 'src-queue': 'q' })
  return probeStream({ connections, settings, queue: 'q', start: { timeMs: 0 }, wasStream: true })
}

test.each([
  [406, "PRECONDITION_FAILED - invalid arg 'x-stream-offset' for queue 'q' in vhost '/'"],
  [405, "RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'q' in vhost '/'"],
])('a source that refuses the probe with %i %s is no stream', async (code, text) => {
  expect(await refusedProbe(code, text)).toBe('queue')
})

test('a stream that is unavailable fails the run, which keeps its position (SHOVEL-10)', async () => {
  const text = "PRECONDITION_FAILED - queue 'q' does not have a running replica on the local node"
  await expect(refusedProbe(406, text)).rejects.toThrow(text)
})

test.each([
  [{ 'src-uri': 'amqps://other:secret@OLD/shop?heartbeat=5' }, true],
  [{ 'src-uri': ['amqp://old-2/shop', 'amqp://old:5672/shop'] }, true],
  [{ 'src-protocol': 'amqp10', 'src-uri': 'amqp://old?hostname=vhost:shop', 'src-address': '/queues/q' }, true],
  [{ 'src-consumer-args': { 'x-priority': 1, 'x-stream-offset': 'next' }, 'dest-queue': 'other' }, true],
  [{ 'src-uri': 'amqp://new/shop' }, false],
  [{ 'src-uri': 'amqp://old:5673/shop' }, false],
  [{ 'src-uri': 'amqp://old/other' }, false],
  [{ 'src-queue': 'other' }, false],
  [{ 'src-consumer-args': { 'x-stream-offset': 'first' } }, false],
])('after the change %j, the source is the same: %s', (change, isSame) => {
  const definition = { 'src-uri': 'amqp://mover:secret@old/shop', 'src-queue': 'q' }
  const [before] = sourceHashes(readShovel(definition))
  expect(sourceHashes(readShovel({ ...definition, ...change })).includes(before)).toBe(isSame)
})
