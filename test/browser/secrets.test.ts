// Stored passwords and another user's data stay off the screen. One node has a TLS listener, LDAP and OAuth 2.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromiumPath, signIn, type Visit, visit } from '@warren/testkit/browser'
import { Authority } from '@warren/testkit/certificates'
import { freePort, until } from '@warren/testkit/nodes'
import { hasSlapd, type Slapd, startSlapd, TestIdentityProvider } from '@warren/testkit/services'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'
import { faultsOf } from './support/inspection.ts'

const PASSWORD = 'hunter-2'
const KEY_PASSWORD = 'sesame-3'
const ALL = { configure: '.*', write: '.*', read: '.*' }
const ENTRIES = `dn: dc=example,dc=org
objectClass: dcObject
objectClass: organization
o: example
dc: example

dn: cn=lena,dc=example,dc=org
objectClass: inetOrgPerson
cn: lena
sn: lena
userPassword: lenapass
`

describe.runIf(chromiumPath() !== undefined && hasSlapd)('in a browser', () => {
  let authority: Authority
  let directory: Slapd
  let provider: TestIdentityProvider
  let console: ConsoleCluster
  let visited: Visit
  let base = ''
  let tlsPort = 0
  /** The bodies of all responses of the API to the browser. */
  const received: Promise<string>[] = []

  beforeAll(async () => {
    authority = new Authority()
    authority.issue('node')
    const [cert, key] = [authority.file('node'), authority.file('node-key')]
    authority.openssl(
      'pkey',
      '-in',
      key,
      '-aes256',
      '-passout',
      `pass:${KEY_PASSWORD}`,
      '-out',
      authority.file('locked'),
    )
    directory = await startSlapd(authority.folder, ENTRIES, { cert, key })
    provider = await TestIdentityProvider.open({ clientId: 'console' })
    tlsPort = await freePort()
    const config = join(authority.folder, 'node.conf')
    writeFileSync(
      config,
      `listeners.ssl.default = 127.0.0.1:${tlsPort}
ssl_options.cacertfile = ${authority.file('ca')}
ssl_options.certfile = ${cert}
ssl_options.keyfile = ${key}
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = true
auth_backends.1 = internal
auth_backends.2 = oauth2
auth_backends.3 = ldap
auth_ldap.servers.1 = 127.0.0.1
auth_ldap.port = ${directory.port}
auth_ldap.user_dn_pattern = cn=\${username},dc=example,dc=org
auth_ldap.queries.tags = [{management, {constant, true}}]
auth_ldap.queries.resource_access = {match, "\${name}", "^\${username}[.]"}
auth_oauth2.resource_server_id = rabbitmq
auth_oauth2.issuer = ${provider.address}
management.oauth_enabled = true
management.oauth_client_id = console
management.oauth_disable_basic_auth = false
`,
    )
    console = await startConsole(1, ['--config', config])
    base = console.bases[0] ?? ''
    await console.api('PUT', 'vhosts/shop', {})
    await addUser('mover', '')
    visited = await visit(base)
    visited.page.on('response', (response) => {
      if (response.url().startsWith(`${base}api/`)) received.push(response.text().catch(() => ''))
    })
    await become('guest', '#/')
  })
  afterEach(async () => {
    const bodies = await Promise.all(received.splice(0))
    expect(bodies.filter((body) => body.includes(PASSWORD) || body.includes(KEY_PASSWORD))).toEqual([])
    const isExpected = (text: string) => /status of 40[014]/.test(text) || text.startsWith(`asked ${provider.address}`)
    expect(visited.complaints.splice(0).filter((text) => !isExpected(text))).toEqual([])
  })
  afterAll(async () => {
    await visited?.close()
    await console?.cluster.close()
    directory?.stop()
    provider?.close()
    authority?.remove()
  })

  async function addUser(name: string, tags: string): Promise<void> {
    await console.api('PUT', `users/${name}`, { password: PASSWORD, tags })
    await console.api('PUT', `permissions/shop/${name}`, ALL)
  }
  async function signOut(): Promise<void> {
    await visited.page.goto('about:blank')
    await visited.page.context().clearCookies()
  }
  async function become(user: string, hash: string, password = user === 'guest' ? 'guest' : PASSWORD): Promise<void> {
    await signOut()
    await signIn(visited.page, base, { user, password, hash })
  }
  const form = () => visited.page.getByRole('complementary')
  const submit = () => form().locator('button[type=submit]').click()
  const save = async () => {
    await submit()
    await form().waitFor({ state: 'detached' })
  }
  const stored = async (path: string) => (await console.api('GET', `parameters/${path}`)).value
  const carries = async (from: string, to: string, count: number) => {
    await until(`${from} has a consumer`, async () => (await console.api('GET', `queues/shop/${from}`)).consumers === 1)
    await console.api('POST', 'exchanges/shop/amq.default/messages', {
      messages: [{ routing_key: from, payload: 'x' }],
    })
    await until('it was carried', async () => (await console.api('GET', `queues/shop/${to}`)).messages === count)
  }

  test('a shovel over TLS is added and edited, and its passwords go only to the server that they are for', async () => {
    const { page } = visited
    for (const queue of ['in', 'out']) await console.api('PUT', `queues/shop/${queue}`, { durable: true })
    const files = `cacertfile=${authority.file('ca')}&certfile=${authority.file('node')}&keyfile=${authority.file('locked')}`
    const uriWith = (password: string, keyPassword: string, user = 'mover') =>
      `amqps://${user}:${password}@localhost:${tlsPort}/shop?${files}&password=${keyPassword}`
    const from = form().getByRole('group', { name: 'Source' })
    const to = form().getByRole('group', { name: 'Destination' })
    await page.goto(`${base}#/shovels?form=add`)
    await form().getByLabel('Virtual host').selectOption('shop')
    await form().getByLabel('Name', { exact: true }).fill('secure')
    await from.getByLabel('Queue', { exact: true }).fill('in')
    await to.getByLabel('Queue', { exact: true }).fill('out')
    await to.getByLabel('URI').fill(uriWith(PASSWORD, KEY_PASSWORD))
    await save()
    await carries('in', 'out', 1)
    expect(await console.api('GET', 'connections')).toContainEqual(
      expect.objectContaining({ user: 'mover', ssl: true }),
    )

    await page.goto(`${base}#/shovels/shop/secure?form=change`)
    expect(await to.getByLabel('URI').inputValue()).toBe(uriWith('%STORED%', '%STORED%'))
    await to.getByLabel('URI').fill(uriWith('%STORED%', '%STORED%', 'guest'))
    await submit()
    await to.getByRole('alert').getByText('Replace %STORED% with the password.').waitFor()
    expect(await faultsOf(page, 'stored password')).toEqual([])
    await to.getByLabel('URI').fill(`${uriWith('%STORED%', '%STORED%')}&heartbeat=20`)
    await save()
    expect(await stored('shovel/shop/secure')).toMatchObject({
      'src-uri': 'amqp:///shop',
      'dest-uri': `${uriWith(PASSWORD, KEY_PASSWORD)}&heartbeat=20`,
    })
  })

  test('an AMQP 1.0 shovel and an upstream are saved as they were, and the panel closes', async () => {
    const { page } = visited
    const uri = `amqp://mover:${PASSWORD}@127.0.0.1:${console.cluster.node(1).options.amqpPort}/shop`
    await console.api('PUT', 'queues/shop/ten', { durable: true })
    const source = { 'src-protocol': 'amqp10', 'src-uri': [uri, `${uri}?heartbeat=5`], 'src-address': '/queues/ten' }
    const shovel = { ...source, 'dest-uri': uri, 'dest-queue': 'out' }
    await console.api('PUT', 'parameters/shovel/shop/ten', { value: shovel })
    await page.goto(`${base}#/shovels/shop/ten?form=change`)
    await save()
    expect(await stored('shovel/shop/ten')).toEqual(shovel)

    await console.api('PUT', 'parameters/federation-upstream/shop/up', { value: { uri: [uri, uri] } })
    await page.goto(`${base}#/federation-upstreams/shop/up`)
    await save()
    expect(await stored('federation-upstream/shop/up')).toEqual({ uri: [uri, uri] })
    await page.getByRole('link', { name: 'up', exact: true }).click()
    await form().getByRole('button', { name: 'Close' }).click()
    await form().waitFor({ state: 'detached' })
  })

  test('the preview of an import has no password of a URI', async () => {
    const value = { uri: `amqp://mover:${PASSWORD}@localhost` }
    const parameters = [{ component: 'federation-upstream', vhost: 'shop', name: 'up', value }]
    const compared = await console.api('POST', 'definitions-compare', { parameters })
    expect(compared.change).toHaveLength(1)
    expect(JSON.stringify(compared)).not.toContain(PASSWORD)
  })

  test('editing a user keeps the present password, whose hash the console never receives', async () => {
    await addUser('edited', '')
    const hash = async () => (await console.api('GET', 'users/edited')).password_hash
    const first = await hash()
    await visited.page.goto(`${base}#/users/edited?form=change`)
    await form().getByLabel('monitoring').check()
    await console.api('PUT', 'users/edited', { password: 'changed meanwhile', tags: '' })
    const second = await hash()
    await save()
    expect(await console.api('GET', 'users/edited')).toMatchObject({ password_hash: second, tags: ['monitoring'] })
    const bodies = (await Promise.all(received)).join()
    expect(bodies.includes(first) || bodies.includes(second)).toBe(false)
  })

  describe('what the page has loaded', () => {
    const listed = () => visited.page.getByRole('link', { name: 'mover', exact: true, includeHidden: true })
    /** Makes the page send a request now, instead of at its next refresh. */
    const sortBy = (field: string) => visited.page.goto(`${base}#/queues?form=add&sort=${field}`)

    test('is hidden when the session ends, and gone when another user signs in', async () => {
      const { page } = visited
      await addUser('next', 'management')
      await page.goto(`${base}#/users`)
      await listed().waitFor()
      await page.getByRole('button', { name: 'Search' }).click() // A modal dialog must not block the sign-in form.
      await page.context().clearCookies()
      await page.getByText('Your session has expired.').waitFor()
      expect(await listed().isVisible()).toBe(false)
      await page.getByLabel('Username').fill('next')
      await page.getByRole('textbox', { name: 'Password' }).fill(PASSWORD)
      await page.getByRole('button', { name: 'Sign in', exact: true }).click()
      await page.getByRole('main').getByText('The “administrator” tag is required.').waitFor()
      expect(await listed().count()).toBe(0)
    })

    test('is gone when an administrator is demoted', async () => {
      const { page } = visited
      await addUser('demoted', 'administrator')
      await become('demoted', '#/users')
      await listed().waitFor()
      const { password_hash } = await console.api('GET', 'users/demoted')
      await console.api('PUT', 'users/demoted', { password_hash, tags: 'management' })
      await page.getByRole('link', { name: 'Users', exact: true }).waitFor({ state: 'detached' })
      await page.getByRole('main').getByText('The “administrator” tag is required.').waitFor()
      expect(await listed().count()).toBe(0)
    })

    test('stays when a vhost is added, and is gone when a permission is narrowed', async () => {
      const { page } = visited
      await addUser('narrowed', 'management')
      await become('narrowed', '#/queues?form=add')
      const name = form().getByLabel('Name', { exact: true })
      await name.fill('half-typed')
      await console.api('PUT', 'permissions/%2F/narrowed', ALL)
      await sortBy('-name')
      await form().getByLabel('Virtual host').waitFor()
      expect(await name.inputValue()).toBe('half-typed')

      const reloaded = page.waitForEvent('load')
      await console.api('PUT', 'permissions/shop/narrowed', { ...ALL, read: '^$' })
      await sortBy('vhost')
      await reloaded
      expect(await name.inputValue()).toBe('')

      await name.fill('typed again')
      const reloadedAgain = page.waitForEvent('load')
      await console.api('PUT', 'topic-permissions/shop/narrowed', { exchange: 'amq.topic', write: '^$', read: '^$' })
      await sortBy('name')
      await reloadedAgain
      expect(await name.inputValue(), 'after a change of topic permissions').toBe('')
    })
  })

  /** The user may declare `own`, and no queue named `foreign`. */
  async function declaresOnly(own: string): Promise<void> {
    const name = form().getByLabel('Name', { exact: true })
    await name.fill('foreign')
    await submit()
    await form().getByText("You need the configure permission on queue 'foreign' in vhost 'shop'.").waitFor()
    await name.fill(own)
    await save()
    await visited.page.reload()
    await visited.page.getByRole('heading', { name: own }).waitFor()
    expect(await visited.page.getByRole('link', { name: 'Users', exact: true }).count()).toBe(0)
  }

  test('a user of LDAP signs in with a password, and has the permissions of the queries', async () => {
    const { page } = visited
    await signOut()
    await page.goto(base)
    await page.getByLabel('Username').fill('lena')
    await page.getByLabel('Password').fill('wrong')
    await page.getByLabel('Password').press('Enter')
    await page.getByText('Incorrect username or password.').waitFor()
    await become('lena', '#/queues?vhost=shop&form=add', 'lenapass')
    await declaresOnly('lena.jobs')
  })

  test('a user of OAuth 2 signs in at the provider, and has the permissions of the token', async () => {
    const { page } = visited
    provider.scope = 'rabbitmq.tag:management rabbitmq.configure:shop/ann.*'
    await signOut()
    await page.goto(`${base}#/queues?vhost=shop&form=add`)
    await page.getByRole('button', { name: 'Sign in with' }).click()
    await declaresOnly('ann.jobs')
  })
})
