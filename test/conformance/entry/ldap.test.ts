// Users of a real directory: OpenLDAP's slapd, where Debian has it.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startBroker } from '@warren/server'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { hasSlapd, type Slapd, startSlapd } from '@warren/testkit/services'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'

const person = (name: string): string => `dn: cn=${name},ou=people,dc=example,dc=org
objectClass: inetOrgPerson
cn: ${name}
sn: ${name}
uid: ${name}.uid
userPassword: ${name}pass
`
const group = (name: string, member: string): string => `dn: cn=${name},ou=groups,dc=example,dc=org
objectClass: groupOfNames
cn: ${name}
member: ${member}
`
const unit = (name: string): string => `dn: ou=${name},dc=example,dc=org
objectClass: organizationalUnit
ou: ${name}
`
const ENTRIES = [
  'dn: dc=example,dc=org\nobjectClass: dcObject\nobjectClass: organization\no: example\ndc: example\n',
  ...[unit('people'), unit('groups'), person('ann'), person('bob'), person('carol')],
  group('admins', 'cn=ann,ou=people,dc=example,dc=org'),
  group('inner', 'cn=bob,ou=people,dc=example,dc=org'),
  group('brokers', 'cn=inner,ou=groups,dc=example,dc=org'),
].join('\n')
const ADMINS = '{in_group, "cn=admins,ou=groups,dc=example,dc=org"}'
const BROKERS = '{in_group_nested, "cn=brokers,ou=groups,dc=example,dc=org"}'

describe.runIf(hasSlapd)('slapd', () => {
  let authority: Authority
  let directory: Slapd
  let cluster: ProcessCluster

  beforeAll(async () => {
    authority = new Authority()
    authority.issue('directory')
    const certificates = { cert: authority.file('directory'), key: authority.file('directory-key') }
    directory = await startSlapd(authority.folder, ENTRIES, certificates)
    const common = [
      ...['auth_ldap.servers.1 = 127.0.0.1', `auth_ldap.port = ${directory.port}`],
      ...['auth_ldap.use_starttls = true', `auth_ldap.ssl_options.cacertfile = ${authority.file('ca')}`],
    ]
    const pattern = 'auth_ldap.user_dn_pattern = cn=\u0024{username},ou=people,dc=example,dc=org'
    writeFileSync(
      join(authority.folder, 'rules.conf'),
      [
        ...[...common, 'auth_backends.1 = ldap', 'auth_backends.2 = internal', pattern],
        `auth_ldap.queries.tags = [{administrator, ${ADMINS}}, {monitoring, {constant, true}}]`,
        'auth_ldap.group_lookup_base = ou=groups,dc=example,dc=org',
        `auth_ldap.queries.vhost_access = {'or', [${ADMINS}, ${BROKERS}]}`,
        `auth_ldap.queries.resource_access = {for, [{permission, configure, {match, "\${name}", "^\${username}[.]"}}, {permission, write, {constant, true}}, {permission, read, {constant, true}}]}`,
      ].join('\n'),
    )
    cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'rules.conf')] })
  })
  afterAll(async () => {
    await cluster?.close()
    directory?.stop()
    authority?.remove()
  })

  const uri = (login: string): string => `amqp://${login}@127.0.0.1:${cluster.node(1).options.amqpPort}`

  test('who is in a group gets in, over TLS, and queries say what it may do', async () => {
    for (const name of ['ann', 'bob']) {
      const connection = await connect(uri(`${name}:${name}pass`))
      const channel = await connection.createConfirmChannel()
      await channel.assertQueue(`${name}.orders`)
      channel.sendToQueue(`${name}.orders`, Buffer.from('x'))
      await channel.waitForConfirms()
      channel.on('error', () => undefined)
      await expect(channel.assertQueue('others')).rejects.toThrow(`refused for user '${name}'`)
      await connection.close()
    }
    await expect(connect(uri('carol:carolpass'))).rejects.toThrow('ConnectionClose')
    await expect
      .poll(() => readFileSync(cluster.node(1).logFile, 'utf8'))
      .toContain("access to vhost '/' refused for user 'carol'")
  })

  test('a wrong password, an empty one and a name that is more than one let nobody in', async () => {
    for (const login of ['ann:wrong', 'ann:', 'nobody:x', `${encodeURIComponent('x,cn=ann')}:annpass`]) {
      await expect(connect(uri(login))).rejects.toThrow('ACCESS_REFUSED')
    }
    await (await connect(uri('guest:guest'))).close()
    await expect
      .poll(() => readFileSync(cluster.node(1).logFile, 'utf8'))
      .toContain("user 'ann' - denied by the LDAP server")
  })

  test('the directory may say who it is, and the cluster what it may do', async () => {
    const file = join(authority.folder, 'split.conf')
    const reader = ['cn=bob,ou=people,dc=example,dc=org', 'bobpass']
    writeFileSync(
      file,
      [
        ...['auth_backends.1.authn = ldap', 'auth_backends.1.authz = internal', 'auth_backends.2 = internal'],
        ...['auth_ldap.servers.1 = 127.0.0.1', `auth_ldap.port = ${directory.port}`],
        ...['auth_ldap.user_dn_pattern = \u0024{username}.uid', 'auth_ldap.dn_lookup_attribute = uid'],
        ...[
          'auth_ldap.dn_lookup_base = ou=people,dc=example,dc=org',
          `auth_ldap.dn_lookup_bind.user_dn = ${reader[0]}`,
        ],
        `auth_ldap.dn_lookup_bind.password = ${reader[1]}`,
      ].join('\n'),
    )
    const other = await startCluster(1, { joined: false, flags: ['--config', file] })
    try {
      const node = other.node(1)
      const ann = `amqp://ann:annpass@127.0.0.1:${node.options.amqpPort}`
      await expect(connect(ann)).rejects.toThrow('ACCESS_REFUSED')
      await node.mustCtl('add_user', 'ann', 'unused')
      await node.mustCtl('set_permissions', 'ann', '^ann', '.*', '.*')
      const connection = await connect(ann)
      const channel = await connection.createChannel()
      channel.on('error', () => undefined)
      await channel.assertQueue('ann.orders')
      await expect(channel.assertQueue('others')).rejects.toThrow("refused for user 'ann'")
      await connection.close()
    } finally {
      await other.close()
    }
  })

  const settings = () => ({
    'auth_ldap.servers.1': '127.0.0.1',
    'auth_ldap.port': directory.port,
    'auth_ldap.user_dn_pattern': 'cn=\u0024{username},ou=people,dc=example,dc=org',
    'auth_ldap.queries.tags': `[{administrator, ${ADMINS}}]`,
  })

  test.each([
    ['ldap', 'internal', 'ann:annpass', 'guest:guest'],
    ['internal', 'ldap', 'guest:guest', 'ann:annpass'],
  ])('the HTTP API uses %s while the protocols use %s', async (ofApi, ofProtocols, person, application) => {
    const lists = { 'http_dispatch.auth_backends.1': ofApi, 'auth_backends.1': ofProtocols }
    const broker = await startBroker({ http: true, settings: { ...settings(), ...lists } })
    onTestFinished(() => broker.stop())
    const api = `${new URL(broker.httpUrl).origin}/api`
    const declare = (login: string) =>
      fetch(`${api}/queues/%2F/q`, {
        method: 'PUT',
        headers: { authorization: `Basic ${btoa(login)}` },
        body: '{"durable":true}',
      })
    expect((await declare(person)).status).toBe(201)
    expect((await declare(application)).status).toBe(401)
    const { host } = new URL(broker.url)
    await (await connect(`amqp://${application}@${host}`)).close()
    await expect(connect(`amqp://${person}@${host}`)).rejects.toThrow('ACCESS_REFUSED')
  })

  test("after a change of the HTTP API's backends, ctl still checks internal users, and their sessions end", async () => {
    const [file, port] = [join(authority.folder, 'api.conf'), await freePort()]
    writeFileSync(file, '')
    const flags = ['--config', file, '--http-host', '127.0.0.1', '--http-port', String(port)]
    const other = await startCluster(1, { joined: false, flags })
    onTestFinished(() => other.close())
    const url = `http://127.0.0.1:${port}/api/session`
    const signIn = async (username: string, password: string): Promise<string> => {
      const { headers } = await fetch(url, { method: 'POST', body: JSON.stringify({ username, password }) })
      return headers.get('set-cookie')?.split(';')[0] ?? ''
    }
    const userOf = async (cookie: string) => (await (await fetch(url, { headers: { cookie } })).json())?.name
    const guest = await signIn('guest', 'guest')
    expect(await userOf(guest)).toBe('guest')

    const lines = Object.entries({ ...settings(), 'http_dispatch.auth_backends.1': 'ldap' })
    writeFileSync(file, lines.map((line) => line.join(' = ')).join('\n'))
    await other.node(1).stop()
    other.node(1).start()
    await other.node(1).ready()
    expect(await userOf(guest)).toBeUndefined()
    expect(await userOf(await signIn('ann', 'annpass'))).toBe('ann')
    await other.node(1).mustCtl('authenticate_user', 'guest', 'guest')
    await expect(other.node(1).mustCtl('authenticate_user', 'ann', 'annpass')).rejects.toThrow()
  })

  test('an internal user logs in while the LDAP server is frozen', async () => {
    directory.freeze()
    try {
      await (await connect(uri('guest:guest'))).close()
    } finally {
      directory.resume()
    }
    await (await connect(uri('ann:annpass'))).close()
  })

  test('a directory that is gone lets nobody in, and the log says so', async () => {
    directory.stop()
    await expect(connect(uri('ann:annpass'))).rejects.toThrow('ACCESS_REFUSED')
    const log = (): string => readFileSync(cluster.node(1).logFile, 'utf8')
    await until('the log says so', () => log().includes('LDAP request failed'))
  })
})
