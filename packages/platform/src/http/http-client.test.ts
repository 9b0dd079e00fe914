import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { HttpClient } from './http-client.ts'

const OPTIONS = { timeoutMs: 5_000, bodyBytesMax: 1_000, keepAlive: false }
const client = new HttpClient(undefined, OPTIONS)
const SECRET = { authorization: 'Basic c2VjcmV0' }

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** `/STATUS?URL` redirects to the URL. Any other path answers with a description of the request. */
const echo: RequestListener = async (request, response) => {
  const [, status, location] = /^\/(\d+)\?(.*)/.exec(request.url ?? '') ?? []
  const { authorization, 'content-length': length } = request.headers
  const body = await text(request)
  if (status !== undefined) response.writeHead(Number(status), { location }).end()
  else response.end(JSON.stringify({ method: request.method, authorization, length, body }))
}

test('a character that is split between two chunks is decoded', async () => {
  const bytes = Buffer.from('größe')
  const url = await serve((_, response) => response.write(bytes.subarray(0, 3), () => response.end(bytes.subarray(3))))
  expect((await client.request(url)).text).toBe('größe')
})

test('a body that is too large fails the request, and the error has the status', async () => {
  const url = await serve((_, response) => response.writeHead(202).end('x'.repeat(1_001)))
  const message = 'the response is larger than 1000 bytes'
  await expect(client.request(url)).rejects.toMatchObject({ message, isTimeout: false, response: { status: 202 } })
})

test('the deadline covers the body', async () => {
  const url = await serve((_, response) => response.write('x'))
  const request = new HttpClient(undefined, { ...OPTIONS, timeoutMs: 100 }).request(url)
  await expect(request).rejects.toMatchObject({ message: 'no response within 100 ms', isTimeout: true })
})

test('a 307 repeats the request, and a 303 turns it into a GET', async () => {
  const url = await serve(echo)
  const after = async (status: number): Promise<unknown> =>
    JSON.parse((await client.request(`${url}/${status}?/next`, { headers: SECRET, body: 'ö' })).text)
  expect(await after(307)).toEqual({ method: 'POST', ...SECRET, length: '2', body: 'ö' })
  expect(await after(303)).toEqual({ method: 'GET', ...SECRET, body: '' })
})

test('a redirect takes no headers to another origin, and no body to another host', async () => {
  const [url, other] = [await serve(echo), await serve(echo)]
  const response = await client.request(`${url}/302?${other}`, { headers: SECRET })
  expect(JSON.parse(response.text)).toEqual({ method: 'GET', body: '' })
  const elsewhere = `${url}/307?${other.replace('127.0.0.1', 'localhost')}`
  await expect(client.request(elsewhere, { body: 'secret' })).rejects.toThrow('credentials to another host')
})

test('a client that does not follow redirects returns them', async () => {
  const url = await serve(echo)
  const response = await new HttpClient(undefined, { ...OPTIONS, followsRedirects: false }).request(`${url}/302?/next`)
  expect(response.status).toBe(302)
})

test('closing the client aborts a request on a reused connection instead of repeating it', async () => {
  const keeping = new HttpClient(undefined, { ...OPTIONS, keepAlive: true })
  let requests = 0
  const url = await serve((_, response) => {
    requests += 1
    if (requests === 2) keeping.close()
    else response.end()
  })
  await keeping.request(url)
  await expect(keeping.request(url)).rejects.toMatchObject({ isTimeout: false })
  expect(requests).toBe(2)
})

test('at most 64 requests to an origin run at a time, and the others follow', async () => {
  const held = []
  let running = 0
  let runningMax = 0
  const url = await serve((_, response) => {
    running += 1
    runningMax = Math.max(runningMax, running)
    held.push(response)
    if (runningMax < 64) return
    setImmediate(() => {
      running -= held.length
      for (const one of held.splice(0)) one.end()
    })
  })
  await Promise.all(Array.from({ length: 100 }, () => client.request(url)))
  expect(runningMax).toBe(64)
})
