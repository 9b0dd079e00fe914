// A first administrator by the link that the first start of a cluster prints.
import { readFileSync } from 'node:fs'
import { type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const LINK = /http:\/\/127\.0\.0\.1:\d+\/first-administrator\?key=[\w-]+/g
let cluster: ProcessCluster
const links = (): readonly string[] => readFileSync(cluster.node(1).logFile, 'utf8').match(LINK) ?? []

beforeAll(async () => {
  cluster = await startCluster(1, { joined: false, flags: ['--http-port', '0', '--http-host', '127.0.0.1'] })
  await until('the link is there', () => links().length === 1)
})
afterAll(() => cluster.close())

const post = (link: string, form: Record<string, string>): Promise<Response> => {
  const key = new URL(link).searchParams.get('key') ?? ''
  return fetch(new URL(link).origin + new URL(link).pathname, {
    method: 'POST',
    redirect: 'manual',
    body: new URLSearchParams({ key, ...form }),
  })
}

test('the link makes one administrator, who is signed in, and no second', async () => {
  const [link = ''] = links()
  const { origin } = new URL(link)
  expect(await (await fetch(link)).text()).toContain('<form')
  expect(await (await fetch(`${link.slice(0, -1)}~`)).text()).not.toContain('<form')
  expect(await (await post(link, { username: 'guest', password: 'secret' })).text()).toContain('a user of that name')
  const made = await post(link, { username: 'anna', password: 'a good password' })
  expect([made.status, made.headers.get('location')]).toEqual([303, './'])
  const cookie = made.headers.getSetCookie()[0]?.split(';')[0] ?? ''
  const me = await fetch(`${origin}/api/whoami`, { headers: { cookie, 'x-warren-console': '1' } })
  expect(await me.json()).toEqual({ name: 'anna', tags: ['administrator'] })
  expect(await cluster.node(1).mustCtl('list_user_permissions', '--quiet', 'anna')).toContain('/\t.*\t.*\t.*')
  expect(await (await post(link, { username: 'eve', password: 'secret' })).text()).toContain('no longer valid')
  expect(await cluster.node(1).mustCtl('list_users', '--quiet')).not.toContain('eve')
})

test('a later start prints none', async () => {
  await cluster.node(1).stop()
  cluster.node(1).start()
  await cluster.node(1).ready()
  await until(
    'it has started',
    () => readFileSync(cluster.node(1).logFile, 'utf8').split('application started').length > 2,
  )
  expect(links()).toHaveLength(1)
})
