import { once } from 'node:events'
import { connect } from 'node:net'
import { SILENT_LOG } from '@warren/kernel'
import { expect, onTestFinished, test, vi } from 'vitest'
import { HttpServer } from './http-server.ts'
import { Metrics } from './metrics/metrics.ts'

/** Sends `count` requests at once to a port whose handler only collects the responses. */
async function pipeline(count: number) {
  const responses = []
  const handle = vi.spyOn(Metrics.prototype, 'handle').mockImplementation(async (_request, response) => {
    responses.push(response)
  })
  const options = { node: {}, log: SILENT_LOG, host: '127.0.0.1', port: 0, connectionsMax: 10, idleMs: 60_000 }
  const server = await HttpServer.listenForMetrics(options)
  const socket = connect(server.port, '127.0.0.1').on('error', () => {})
  onTestFinished(() => {
    handle.mockRestore()
    socket.destroy()
    server.close()
  })
  socket.resume().write('GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n'.repeat(count))
  return { socket, responses }
}

test('a pipelined request is executed only when the previous response is complete', async () => {
  const { responses } = await pipeline(3)
  for (const count of [1, 2, 3]) {
    await expect.poll(() => responses.length).toBeGreaterThanOrEqual(count)
    expect(responses).toHaveLength(count)
    responses[count - 1].end()
  }
})

test('more than 64 pipelined requests close the connection', async () => {
  const { socket, responses } = await pipeline(65)
  await once(socket, 'close')
  expect(responses.length).toBeLessThan(2)
})
