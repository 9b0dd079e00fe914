import { expect, test } from 'vitest'
import { Refused } from '../client/client-connection.ts'
import { readShovel } from '../parameters/shovel-parameter.ts'
import { probeStream } from './stream-start.ts'

function refusedProbe(code: number, text: string) {
  const connection = { listen: () => {}, call: () => Promise.reject(new Refused(code, text)) }
  const connections = { connect: async () => connection, drop: () => {} }
  const settings = readShovel({ 'src-uri': 'amqp://', 'src-queue': 'q' })
  return probeStream({ connections, settings, queue: 'q', position: { offset: 7, timeMs: 0 } })
}

test.each([
  [406, "PRECONDITION_FAILED - invalid arg 'x-stream-offset' for queue 'q' in vhost '/'"],
  [405, "RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'q' in vhost '/'"],
])('a source that refuses the probe with %i %s is no stream', async (code, text) => {
  expect(await refusedProbe(code, text)).toBe(false)
})

test('a stream that is unavailable fails the run, which keeps its position (SHOVEL-10)', async () => {
  const text = "PRECONDITION_FAILED - queue 'q' does not have a running replica on the local node"
  await expect(refusedProbe(406, text)).rejects.toThrow(text)
})
