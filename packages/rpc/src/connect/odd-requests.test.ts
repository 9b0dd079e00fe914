import { once } from 'node:events'
import { connect } from 'node:http2'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../test-support/endpoints.ts'
import { executeControl } from '../client/control-client.ts'
import { CONTROL_PATH, DATA_PATH, EXECUTE_PATH } from '../streams/byte-stream.ts'

/** A gRPC message: a compression flag, the length, and the payload. */
function message(payload: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([0, 0, 0, 0, payload.length]), payload])
}

test('the inter-node port survives generated HTTP/2 requests from a client without the cookie', async () => {
  const node = await openNode('a', { handler: { execute: async () => ({ kind: 'ok', value: 'pong' }) } })
  onTestFinished(() => node.endpoint.close())
  const request = fc.record({
    method: fc.constantFrom('POST', 'GET', 'HEAD', 'OPTIONS', 'CONNECT'),
    path: fc.constantFrom(CONTROL_PATH, DATA_PATH, EXECUTE_PATH, '/', '/constructor'),
    type: fc.constantFrom('application/grpc', 'application/grpc', 'text/plain'),
    body: fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.uint8Array({ maxLength: 40 }).map(message)),
    isCut: fc.boolean(),
  })
  for (const { method, path, type, body, isCut } of await fc.sample(request, { seed: 1, numRuns: 200 })) {
    const session = connect(`http://127.0.0.1:${node.endpoint.port}`).on('error', () => undefined)
    await once(session, 'connect')
    const target = method === 'CONNECT' ? { ':authority': 'a:1' } : { ':path': path }
    const stream = session.request({ ':method': method, ...target, 'content-type': type }, { endStream: false })
    const closed = new Promise((done) => stream.on('error', () => undefined).on('close', done))
    if (isCut) stream.write(body, () => session.destroy())
    else stream.resume().end(body)
    await closed
    session.destroy()
  }
  const result = await executeControl({
    address: { host: '127.0.0.1', port: node.endpoint.port },
    cookie: Buffer.from('SECRETCOOKIE'),
    clientName: 'ctl-1@here',
    request: { command: 'ping', arguments: [], options: {} },
    timeoutMs: 20_000,
    onRow: () => undefined,
  })
  expect(result).toEqual({ ok: true, value: 'pong' })
}, 60_000)
