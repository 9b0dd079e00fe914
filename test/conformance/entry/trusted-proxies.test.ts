// The address of clients behind HAProxy. Proxies and clients connect from different loopback addresses.
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { hasHaproxy, startHttpProxy } from '@warren/testkit/services'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { StompSocket } from '../protocols/stomp-socket.ts'

const [TRUSTED, UNTRUSTED] = ['127.0.0.10', '127.0.0.11']
const FORGED = { 'x-forwarded-for': '127.0.0.1', forwarded: 'for=127.0.0.1', 'x-real-ip': '127.0.0.1' }
const UNAUTHENTICATED_MAX = 3
const basic = (login: string) => ({ authorization: `Basic ${btoa(login)}` })

describe.runIf(hasHaproxy)('behind HAProxy', () => {
  let folder: string
  let cluster: ProcessCluster
  const ports = { http: 0, webSocket: 0 }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
    Object.assign(ports, { http: await freePort(), webSocket: await freePort() })
    const lines = [
      `trusted_proxies.1 = ${TRUSTED}`,
      `connections_without_login_per_address_max = ${UNAUTHENTICATED_MAX}`,
      `management.http_log_dir = ${join(folder, 'access')}`,
      `log.audit.dir = ${join(folder, 'audit')}`,
      ...['web_stomp.tcp.ip = 127.0.0.1', `web_stomp.tcp.port = ${ports.webSocket}`],
    ]
    writeFileSync(join(folder, 'node.conf'), lines.join('\n'))
    const flags = ['--config', join(folder, 'node.conf'), '--http-host', '127.0.0.1', '--http-port', String(ports.http)]
    cluster = await startCluster(1, { joined: false, flags })
    const ann = [
      ['users/ann', { password: 'ann', tags: 'management' }],
      ['permissions/%2F/ann', { configure: '.*', write: '.*', read: '.*' }],
    ] as const
    for (const [path, body] of ann) await send(ports.http, '127.0.0.1', `PUT ${path}`, basic('guest:guest'), body)
  })
  afterAll(async () => {
    await cluster?.close()
    rmSync(folder, { recursive: true })
  })

  /** Returns the port of a proxy that connects to the node from `source`. */
  async function proxy(target: number, source: string): Promise<number> {
    const { port, stop } = await startHttpProxy(target, ['option forwardfor', `source ${source}`])
    onTestFinished(stop)
    return port
  }

  async function send(port: number, localAddress: string, route: string, headers: OutgoingHttpHeaders, body?: object) {
    const [method, path] = route.split(' ')
    const sent = request({ host: '127.0.0.1', port, localAddress, method, path: `/api/${path}`, headers, agent: false })
    const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
    return { status: response.statusCode, cookie: response.headers['set-cookie']?.[0], text: await text(response) }
  }

  async function openWebSocket(port: number, localAddress: string): Promise<WebSocket> {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/ws`, [], { localAddress, headers: FORGED })
    onTestFinished(() => socket.terminate())
    await once(socket, 'open')
    return socket
  }

  /** Waits for a line of a log that has `mark`. */
  async function logged(log: 'access' | 'audit', mark: string): Promise<string> {
    const find = (): string | undefined =>
      readdirSync(join(folder, log))
        .flatMap((name) => readFileSync(join(folder, log, name), 'utf8').split('\n'))
        .find((line) => line.includes(mark))
    await until(`the ${log} log has ${mark}`, () => find() !== undefined)
    return find() ?? ''
  }

  test.each([
    [TRUSTED, '127.0.0.21'],
    [UNTRUSTED, UNTRUSTED],
  ])('through the proxy %s, the logs name %s, whatever the client claims', async (source, expected) => {
    const port = await proxy(ports.http, source)
    const headers = { ...FORGED, ...basic('ann:ann') }
    expect((await send(port, '127.0.0.21', `PUT queues/%2F/via-${source}`, headers, { durable: true })).status).toBe(
      201,
    )
    expect(await logged('access', `via-${source}`)).toMatch(`${expected} - ann [`)
    for (const mark of [`/via-${source}`, `"name":"via-${source}`])
      expect(await logged('audit', mark)).toContain(`"${expected}"`)
    // The failed logins of an address are counted under the address of this record.
    await send(port, '127.0.0.21', 'GET whoami', { ...FORGED, ...basic(`nobody-${source}:wrong`) })
    expect(await logged('audit', `nobody-${source}`)).toContain(`"${expected}"`)
  })

  test('guest is refused through a trusted proxy, and accepted directly from its address', async () => {
    const port = await proxy(ports.http, TRUSTED)
    expect((await send(port, '127.0.0.1', 'GET whoami', basic('guest:guest'))).status).toBe(401)
    const { status, cookie } = await send(
      ports.http,
      TRUSTED,
      'POST session',
      {},
      { username: 'guest', password: 'guest' },
    )
    expect(status).toBe(200)
    expect((await send(port, '127.0.0.1', 'GET whoami', { cookie })).status).toBe(401)
    const client = new StompSocket(await openWebSocket(await proxy(ports.webSocket, TRUSTED), '127.0.0.1'))
    expect((await client.logIn({ login: 'guest', passcode: 'guest' })).command).toBe('ERROR')
  })

  test('a long list of headers does not hide the one that a proxy appends', async () => {
    const filler = Object.fromEntries(Array.from({ length: 2_100 }, (_, at) => [`_${at.toString(36)}`, '']))
    const headers = { host: 'node', ...basic('guest:guest'), ...filler, 'x-forwarded-for': '192.0.2.7' }
    expect([401, 431]).toContain((await send(ports.http, TRUSTED, 'GET whoami', headers)).status)
  })

  test.each([
    [TRUSTED, '127.0.0.22'],
    [UNTRUSTED, UNTRUSTED],
  ])('through the proxy %s, a WebSocket connection has the address %s', async (source, expected) => {
    const client = new StompSocket(await openWebSocket(await proxy(ports.webSocket, source), '127.0.0.22'))
    expect((await client.logIn({ login: 'ann', passcode: 'ann' })).command).toBe('CONNECTED')
    const listed = await send(ports.http, '127.0.0.1', 'GET connections', basic('ann:ann'))
    expect(JSON.parse(listed.text).map(({ peer_host }) => peer_host)).toContain(expected)
  })

  test('the limit on unauthenticated WebSocket connections counts each client, not the proxy', async () => {
    const port = await proxy(ports.webSocket, TRUSTED)
    const sockets: WebSocket[] = []
    for (let i = 0; i < UNAUTHENTICATED_MAX; i += 1) sockets.push(await openWebSocket(port, '127.0.0.23'))
    await expect(openWebSocket(port, '127.0.0.23')).rejects.toThrow('502')
    await openWebSocket(port, '127.0.0.24')
    await new StompSocket(sockets[0]).logIn({ login: 'ann', passcode: 'ann' })
    await openWebSocket(port, '127.0.0.23')
    sockets[1].terminate()
    await until('a closed connection no longer counts', () =>
      openWebSocket(port, '127.0.0.23').then(
        () => true,
        () => false,
      ),
    )
  })
})
