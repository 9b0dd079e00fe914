import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { callApi, whenSignedOut } from './api.ts'

/** Sends a request, and returns once the caller has the headers of a response whose body is incomplete. */
async function halfAnswered(status: number) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const fetched = vi.spyOn(globalThis, 'fetch')
  onTestFinished(() => {
    fetched.mockRestore()
    server.close().closeAllConnections()
  })
  const abort = new AbortController()
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const outcome = callApi(url, { signal: abort.signal }).then(
    () => 'succeeded',
    (error) => error,
  )
  const response: ServerResponse = (await once(server, 'request'))[1]
  response.writeHead(status).write('{"error":')
  await fetched.mock.results[0].value
  return { outcome, abort, response }
}

test('leaving a forbidden page while its response arrives does not end the session', async () => {
  const signedOut = vi.fn()
  whenSignedOut(signedOut)
  const { outcome, abort } = await halfAnswered(401)
  abort.abort()
  expect(await outcome).toMatchObject({ name: 'AbortError' })
  expect(signedOut).not.toHaveBeenCalled()
})

test('a response that breaks off is a failure, not an empty success', async () => {
  const { outcome, response } = await halfAnswered(200)
  response.destroy()
  expect(await outcome).toMatchObject({ status: 0 })
})
