// A reverse proxy on the node's machine connects from loopback, but its clients are not local.
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ProcessCluster
let port = 0
beforeAll(async () => {
  port = await freePort()
  cluster = await startCluster(1, { joined: false, flags: ['--http-host', '127.0.0.1', '--http-port', String(port)] })
  await cluster.node(1).mustCtl('add_user', 'ann', 'ann')
  await cluster.node(1).mustCtl('set_user_tags', 'ann', 'management')
})
afterAll(() => cluster?.close())

function send(path: string, headers: object, body?: object): Promise<Response> {
  const content = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }
  return fetch(`http://127.0.0.1:${port}/api/${path}`, { headers: { 'x-warren-console': '1', ...headers }, ...content })
}

/** The statuses of basic authentication, of a sign-in to the console, and of a session that began without a proxy. */
async function statuses(user: string, headers: object): Promise<number[]> {
  const login = { username: user, password: user }
  const cookie = (await send('session', {}, login)).headers.get('set-cookie')?.split(';')[0]
  const responses = [
    await send('whoami', { ...headers, authorization: `Basic ${btoa(`${user}:${user}`)}` }),
    await send('session', headers, login),
    await send('whoami', { ...headers, cookie }),
  ]
  return responses.map(({ status }) => status)
}

test('guest is accepted without a proxy', async () => {
  expect(await statuses('guest', {})).toEqual([200, 200, 200])
})

test.each([{ 'X-Forwarded-For': '192.0.2.7' }, { 'X-Real-IP': '127.0.0.1' }, { Forwarded: 'for=192.0.2.7' }])(
  'with %o, guest is refused and another user is accepted',
  async (headers) => {
    expect(await statuses('guest', headers)).toEqual([401, 401, 401])
    expect(await statuses('ann', headers)).toEqual([200, 200, 200])
  },
)
