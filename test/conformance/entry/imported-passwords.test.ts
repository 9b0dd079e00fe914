// Users of a RabbitMQ come with the hashes of their passwords, whichever of its algorithms made them, and log in as before.
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

/** Made by `rabbit_password:hash` of RabbitMQ 3.10; the password is `grün-` and the name of the algorithm. */
const HASHES = {
  md5: 'bmfvmCcGvZsa/NtWn+MYxggUIqc=',
  sha256: 'BSIg0DEgmvgU/1Weknik4ZS2BLBH+6KHwQyWMOmhrksd9uSM',
  sha512: 'yBUdVtCxLvqF8YmaMTn/9bJvxTTcL8FkJEs/xCYDmPxv5ZbJzsygkU7xZKHCR5Jy9EPKOznGgZzR2n53xb+rRHH32Cs=',
} as const
const ALGORITHMS = Object.keys(HASHES) as readonly (keyof typeof HASHES)[]

let cluster: ProcessCluster
let httpPort = 0
beforeAll(async () => {
  httpPort = await freePort()
  cluster = await startCluster(1, {
    joined: false,
    flags: ['--http-host', '127.0.0.1', '--http-port', String(httpPort)],
  })
})
afterAll(() => cluster?.close())

const definitions = (from: string) => ({
  rabbit_version: '3.10.8',
  users: ALGORITHMS.map((algorithm) => ({
    name: `${from}-${algorithm}`,
    password_hash: HASHES[algorithm],
    hashing_algorithm: `rabbit_password_hashing_${algorithm}`,
    tags: ['management'],
    limits: {},
  })),
  permissions: ALGORITHMS.map((algorithm) => ({
    user: `${from}-${algorithm}`,
    vhost: '/',
    configure: '.*',
    write: '.*',
    read: '.*',
  })),
})

const api = (path: string, login: string, init: RequestInit = {}): Promise<Response> =>
  fetch(`http://127.0.0.1:${httpPort}/api${path}`, {
    ...init,
    headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}`, 'content-type': 'application/json' },
  })

/** Not by URI, in which this client reads no UTF-8. */
async function logsIn(user: string, password: string): Promise<boolean> {
  const { amqpPort } = cluster.node(1).options
  try {
    await (await connect({ hostname: '127.0.0.1', port: amqpPort, username: user, password })).close()
    return true
  } catch (error) {
    if (error instanceof Error && error.message.includes('ACCESS_REFUSED')) return false
    throw error
  }
}

const IMPORTS = {
  ctl: async () => {
    const file = join(dirname(cluster.node(1).options.folder), 'definitions.json')
    writeFileSync(file, JSON.stringify(definitions('ctl')))
    await cluster.node(1).mustCtl('import_definitions', file)
  },
  http: async () => {
    const body = JSON.stringify(definitions('http'))
    expect((await api('/definitions', 'guest:guest', { method: 'POST', body })).status).toBe(204)
  },
} as const

test.each(['ctl', 'http'] as const)('users who were imported over %s log in with their old passwords', async (from) => {
  await IMPORTS[from]()
  for (const algorithm of ALGORITHMS) {
    const user = `${from}-${algorithm}`
    expect([algorithm, await logsIn(user, `grün-${algorithm}`)]).toEqual([algorithm, true])
    expect([algorithm, await logsIn(user, 'grün-')]).toEqual([algorithm, false])
    expect((await api('/whoami', `${user}:grün-${algorithm}`)).status).toBe(200)
    const outcome = await cluster.node(1).ctl('authenticate_user', user, `grün-${algorithm}`)
    expect(outcome.exitCode).toBe(0)
  }
  const exported = (await (await api('/definitions', 'guest:guest')).json()) as { users: readonly { name: string }[] }
  expect(exported.users.filter(({ name }) => name.startsWith(`${from}-`))).toEqual(definitions(from).users)
})

test('a form uploads a UTF-16 file with a plain password, and warnings come back in a header', async () => {
  const document = {
    users: [{ name: 'form', password: 'grün', tags: '' }],
    vhosts: [{ name: 'uploaded' }],
    permissions: [{ user: 'form', vhost: '/', configure: '', write: '', read: '' }],
    exchanges: [{ vhost: '/', name: 'amq.größe', type: 'direct' }],
  }
  const body = new FormData()
  body.set('file', new Blob([Buffer.from(`\uFEFF${JSON.stringify(document)}`, 'utf16le')]), 'definitions.json')
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  const response = await fetch(`http://127.0.0.1:${httpPort}/api/definitions`, { method: 'POST', headers, body })
  expect(response.status).toBe(204)
  expect(decodeURIComponent(response.headers.get('x-warren-warning') ?? '')).toContain("exchange 'amq.größe'")
  expect(await logsIn('form', 'grün')).toBe(true)
  expect((await api('/permissions/uploaded/guest', 'guest:guest')).status).toBe(200)
})

test('a syntax error in an uploaded file names its line', async () => {
  const response = await api('/definitions', 'guest:guest', { method: 'POST', body: '{\n"users": [],\n}' })
  expect([response.status, await response.json()]).toMatchObject([400, { detail: expect.stringContaining('line 3') }])
})
