// Runs against OpenLDAP's slapd, through a proxy that counts and cuts connections.
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import type { BackendPermissions } from '@warren/auth'
import type { VhostName } from '@warren/kernel'
import { Authority } from '@warren/testkit/certificates'
import { hasSlapd, type Slapd, startSlapd } from '@warren/testkit/services'
import { Client } from 'ldapts'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { BackendHarness, settled } from '../../test-support/backend-harness.ts'

const BASE = 'dc=example,dc=org'
const variable = (name: string): string => `\${${name}}`
const person = (name: string): string =>
  `dn: cn=${name},${BASE}\nobjectClass: person\ncn: ${name}\nsn: ${name}\nuserPassword: secret\n`
const group = (dn: string, member: string): string =>
  `dn: ${dn},${BASE}\nobjectClass: groupOfNames\nmember: ${member},${BASE}\n`
const ENTRIES = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\no: example\ndc: example\n`,
  `dn: ou=deep,${BASE}\nobjectClass: organizationalUnit\nou: deep\n`,
  ...['ann', 'a.n', 'leaver1', 'leaver2'].map(person),
  group('cn=v7', 'cn=ann'),
  group('cn=inner,ou=deep', 'cn=ann'),
  group('cn=outer', 'cn=inner,ou=deep'),
].join('\n')
const mayRead = (permissions: BackendPermissions, name = 'q'): Promise<boolean> =>
  settled(permissions, () => permissions.mayAccess('/' as VhostName, 'read', 'queue', name))

describe.runIf(hasSlapd)('the LDAP backend', () => {
  let authority: Authority
  let slapd: Slapd
  beforeAll(async () => {
    authority = new Authority()
    authority.issue('ldap', { alternativeNames: 'DNS:localhost' })
    slapd = await startSlapd(authority.folder, ENTRIES, {
      cert: authority.file('ldap'),
      key: authority.file('ldap-key'),
    })
  })
  afterAll(() => {
    slapd?.stop()
    authority?.remove()
  })

  /** `lines` are keys below `auth_ldap`. With `use_ssl` the proxy terminates TLS. */
  async function open(...lines: readonly string[]) {
    const sockets: Socket[] = []
    const forward = (socket: Socket): void => {
      sockets.push(socket)
      const server = connect(slapd.port, '127.0.0.1').on('error', () => socket.destroy())
      socket.on('error', () => undefined).on('close', () => server.destroy())
      socket.pipe(server).pipe(socket)
    }
    const tls = { cert: readFileSync(authority.file('ldap')), key: readFileSync(authority.file('ldap-key')) }
    const proxy = lines.includes('use_ssl = true') ? createTlsServer(tls, forward) : createServer(forward)
    await new Promise<void>((listening) => proxy.listen(0, '127.0.0.1', listening))
    onTestFinished(() => void proxy.close())
    const all = [
      'servers.1 = localhost',
      `port = ${(proxy.address() as AddressInfo).port}`,
      `user_dn_pattern = cn=${variable('username')},${BASE}`,
      `group_lookup_base = ${BASE}`,
      `ssl_options.cacertfile = ${authority.file('ca')}`,
      ...lines,
    ]
    return {
      harness: new BackendHarness(['auth_backends.1 = ldap', ...all.map((line) => `auth_ldap.${line}`)]),
      sockets,
    }
  }

  test('three logins that check 51 virtual hosts use one connection, and ask about each only once', async () => {
    const { harness, sockets } = await open(`queries.vhost_access = {in_group, "cn=${variable('vhost')},${BASE}"}`)
    const vhosts = Array.from({ length: 51 }, (_, i) => `v${i}` as VhostName)
    const bytes: number[] = []
    for (let i = 0; i < 3; i += 1) {
      const permissions = await harness.permissions('ann', 'secret')
      expect(await settled(permissions, () => vhosts.filter((vhost) => permissions.mayEnter(vhost)))).toEqual(['v7'])
      bytes.push(sockets[0]?.bytesRead ?? 0)
    }
    expect(sockets).toHaveLength(1)
    expect((bytes[2] ?? 0) - (bytes[0] ?? 0)).toBeLessThan(200) // Two binds.
    expect(await harness.outcome('ann', 'wrong')).toBe('refused: denied by the LDAP server')
  })

  test('concurrent logins stay within the pool size, and a dropped connection is replaced with StartTLS', async () => {
    const { harness, sockets } = await open('connection_pool_size = 2', 'use_starttls = true')
    const outcomes = await Promise.all(Array.from({ length: 20 }, () => harness.outcome('ann', 'secret')))
    expect([new Set(outcomes), sockets.length]).toEqual([new Set(['ann']), 2])
    for (const socket of sockets) socket.destroy()
    expect(await harness.outcome('ann', 'secret')).toBe('ann')
    expect(sockets[2]?.bytesWritten).toBeGreaterThan(400) // The server sent its certificate.
  })

  test.each([
    ['leaver1', []],
    ['leaver2', [`other_bind.user_dn = cn=ann,${BASE}`, 'other_bind.password = secret']],
  ])('the deleted account %s loses its permissions', async (name, lines) => {
    const { harness } = await open(...lines)
    const permissions = await harness.permissions(name, 'secret')
    expect(await mayRead(permissions)).toBe(true)
    const admin = new Client({ url: `ldap://127.0.0.1:${slapd.port}` })
    await admin.bind(`cn=root,${BASE}`, 'rootpass')
    await admin.del(`cn=${name},${BASE}`)
    await admin.unbind()
    harness.elapsedMs += 41_000
    await expect.poll(() => mayRead(permissions), { timeout: 20_000 }).toBe(false)
    expect([await mayRead(permissions, 'other'), harness.logged]).toEqual([false, []])
  })

  test.each([
    [`{'not', {in_group, "cn=misspelt,${BASE}"}}`, false],
    [`{'not', {in_group, "cn=outer,${BASE}"}}`, true],
    [`{'or', [{in_group, "cn=misspelt,${BASE}"}, {in_group, "cn=v7,${BASE}"}]}`, true],
    [`{'not', {for, [{permission, write, {constant, false}}]}}`, false],
    [`{in_group_nested, "cn=outer,${BASE}", "member", subtree}`, true],
    [`{in_group_nested, "cn=outer,${BASE}", "member", onelevel}`, false],
    [`{in_group_nested, "cn=v7,${BASE}", "member", onelevel}`, true],
    [`{equals, {attribute, "${variable('user_dn')}", "SN"}, "ann"}`, true],
  ])('%s is %s', async (query, expected) => {
    const { harness } = await open(`queries.resource_access = ${query}`)
    expect([await mayRead(await harness.permissions('ann', 'secret')), harness.logged]).toEqual([expected, []])
  })

  const FOREIGN = 'cn=admins,dc=example,dc=net'
  test.each([
    [`{in_group, "${FOREIGN}"}`, false],
    [`{'not', {in_group, "${FOREIGN}"}}`, false],
    [`{'not', {exists, "${FOREIGN}"}}`, false],
    [`{'not', {equals, {attribute, "${FOREIGN}", "sn"}, "ann"}}`, false],
    [`{'not', {match, {attribute, "${FOREIGN}", "sn"}, "ann"}}`, false],
    [`{'or', [{in_group, "${FOREIGN}"}, {in_group, "cn=v7,${BASE}"}]}`, true],
  ])('with a referral, %s is %s, and the other tag is granted', async (query, expected) => {
    const { harness } = await open(
      `queries.tags = [{administrator, ${query}}, {monitoring, {in_group, "cn=v7,${BASE}"}}]`,
    )
    const tags = expected ? ['administrator', 'monitoring'] : ['monitoring']
    expect(await harness.logIn('ann', 'secret')).toMatchObject({ kind: 'accepted', tags })
    expect(harness.logged).toEqual([expect.stringMatching(`referral not followed.*${FOREIGN}`)])
  })

  test('a referral for one virtual host leaves the others', async () => {
    const { harness } = await open(`queries.vhost_access = {exists, "dc=example,dc=${variable('vhost')}"}`)
    const permissions = await harness.permissions('ann', 'secret')
    const vhosts = ['net', 'org'] as VhostName[]
    expect(await settled(permissions, () => vhosts.filter((vhost) => permissions.mayEnter(vhost)))).toEqual(['org'])
  })

  /** Two servers, which are proxies that hold back their requests while `isSilent` is set. No request times out. */
  async function openTwo(...lines: readonly string[]) {
    let port = 0
    const listen = async (host: string) => {
      const held: (() => void)[] = []
      const state = { isSilent: false, requests: 0, held, close: () => void proxy.close() }
      const proxy = createServer((socket) => {
        const server = connect(slapd.port, '127.0.0.1').on('error', () => socket.destroy())
        socket.on('error', () => undefined).on('close', () => server.destroy())
        server.pipe(socket).on('data', (request: Buffer) => {
          state.requests += 1
          if (state.isSilent) held.push(() => server.write(request))
          else server.write(request)
        })
      })
      await new Promise<void>((listening) => proxy.listen(port, host, listening))
      port = (proxy.address() as AddressInfo).port
      onTestFinished(state.close)
      return state
    }
    const [first, second] = [await listen('127.0.0.2'), await listen('127.0.0.3')]
    const all = ['servers.1 = 127.0.0.2', 'servers.2 = 127.0.0.3', `port = ${port}`, 'timeout = 600000']
    all.push(`user_dn_pattern = cn=${variable('username')},${BASE}`, ...lines)
    const harness = new BackendHarness(['auth_backends.1 = ldap', ...all.map((line) => `auth_ldap.${line}`)])
    return { harness, first, second }
  }

  test('a server that falls silent is replaced, left alone for a minute, and then used again', async () => {
    const { harness, first, second } = await openTwo()
    expect(await harness.outcome('ann', 'secret')).toBe('ann')
    expect(await harness.outcome('ann', 'wrong')).toBe('refused: denied by the LDAP server')
    expect(await harness.outcome('ann', 'secret')).toBe('ann')
    expect(second.requests, 'a wrong password is not tried on the second server').toBe(0)

    first.isSilent = true
    for (let i = 0; i < 3; i += 1) expect(await harness.outcome('ann', 'secret')).toBe('ann')
    expect(first.held, 'only the first login waited').toHaveLength(1)
    expect(harness.logged).toEqual([expect.stringMatching(/did not respond.*127\.0\.0\.2/)])

    first.isSilent = false
    second.requests = 0
    harness.elapsedMs += 61_000
    expect(await harness.outcome('ann', 'secret')).toBe('ann')
    expect(second.requests).toBe(0)
  })

  test('a slow server still logs the user in after the next one has been asked', async () => {
    const { harness, first, second } = await openTwo()
    first.isSilent = true
    second.isSilent = true
    const outcome = harness.outcome('ann', 'secret')
    await expect.poll(() => second.requests, { timeout: 20_000 }).toBe(1)
    first.isSilent = false
    for (const send of first.held) send()
    expect(await outcome).toBe('ann')
    expect(harness.logged).toEqual([])
  })

  test('a server that is down is skipped, and the login fails only when both are', async () => {
    const { harness, first, second } = await openTwo('idle_timeout = 0')
    first.close()
    expect(await harness.outcome('ann', 'secret')).toBe('ann')
    second.close()
    expect(await harness.outcome('ann', 'secret')).toBe('refused: the LDAP request failed')
  })

  test('a malformed query does not count as a failure of the server', async () => {
    const { harness, second } = await openTwo('queries.tags = [{monitoring, {misspelt}}]')
    expect(await harness.outcome('ann', 'secret')).toBe('refused: the LDAP request failed')
    expect(second.requests).toBe(0)
  })

  test('a username in a regular expression matches only itself', async () => {
    const { harness } = await open(
      `queries.resource_access = {match, "${variable('name')}", "^${variable('username')}-"}`,
    )
    const permissions = await harness.permissions('a.n', 'secret')
    expect([await mayRead(permissions, 'a.n-q'), await mayRead(permissions, 'ann-q')]).toEqual([true, false])
  })

  test('the name of a SASL mechanism is bound as a DN', async () => {
    const { harness } = await open(`user_dn_pattern = ${variable('username')}`)
    expect(await harness.outcome('EXTERNAL', 'dn:')).toBe('refused: denied by the LDAP server')
    expect(await harness.outcome('', 'token')).toBe('refused: unauthenticated bind not allowed')
  })

  test('an Active Directory name is split, and the server name is sent and verified', async () => {
    const { harness, sockets } = await open('use_ssl = true', `user_dn_pattern = cn=${variable('ad_user')},${BASE}`)
    expect(await harness.outcome('CORP\\ann', 'secret')).toBe('CORP\\ann')
    expect((sockets[0] as TLSSocket).servername).toBe('localhost')
    const byAddress = await open('use_starttls = true', 'servers.1 = 127.0.0.1')
    expect(await byAddress.harness.outcome('ann', 'secret')).toContain('refused')
    expect(byAddress.harness.logged.join()).toContain('does not match')
  })
})
