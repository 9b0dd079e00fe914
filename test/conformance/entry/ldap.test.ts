// Users of a real directory: OpenLDAP's slapd, where Debian has it.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { hasSlapd, type Slapd, startSlapd } from '@warren/testkit/services'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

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
    expect(readFileSync(cluster.node(1).logFile, 'utf8')).toContain("access to vhost '/' refused for user 'carol'")
  })

  test('a wrong password, an empty one and a name that is more than one let nobody in', async () => {
    for (const login of ['ann:wrong', 'ann:', 'nobody:x', `${encodeURIComponent('x,cn=ann')}:annpass`]) {
      await expect(connect(uri(login))).rejects.toThrow('ACCESS_REFUSED')
    }
    await (await connect(uri('guest:guest'))).close()
    expect(readFileSync(cluster.node(1).logFile, 'utf8')).toContain("user 'ann' - denied by the LDAP server")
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
