// Opens every route by a reload: as each kind of user, and without a quorum. The cluster has two vhosts and one of
// everything, so a page that says there is nothing is wrong.

import { chromiumPath, signIn } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { type ChannelModel, connect } from 'amqplib'
import mqtt, { type MqttClient } from 'mqtt'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { consoleRoutes } from './support/console-routes.ts'
import { ConsoleTour } from './support/console-tour.ts'

const PASSWORD = 'stored-in-a-uri'
const TAGS = ['administrator', 'monitoring', 'policymaker', 'management']
/** The queue that is full, and has its only replica on the first node. */
const QUEUE = 'queues/shop/orders'
/** The pages' further views. */
const VIEWS = [`${QUEUE}?tab=messages`, `${QUEUE}?tab=clients`, 'shovels/shop/copies?form=change']
/** A claim that a list is empty or that all is well. */
const NOTHING = /^(?:No [\w ]+\.|There are no |Healthy).*|^Queues\n0$|^[A-Z][\w ]+ 0 \w+$/gm
/** The claims that are true in this cluster. */
const TRUE = /^No (?:consumer has connected recently|response from|migration is in progress)/

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3, ['--mqtt-port', '0'])
  const main = () => tour.page.getByRole('main')
  let client: ChannelModel
  let device: MqttClient
  let addresses: readonly string[]
  const pending = new Set()

  beforeAll(async () => {
    const { api, cluster } = tour.console
    await api('PUT', 'vhosts/shop', {})
    await api('PUT', 'vhosts/upstream', {})
    const everything = { configure: '.*', write: '.*', read: '.*' }
    await api('PUT', 'users/link', { password: PASSWORD, tags: '' })
    for (const vhost of ['shop', 'upstream']) await api('PUT', `permissions/${vhost}/link`, everything)
    for (const tag of TAGS) {
      for (const name of [tag, `${tag}-without`]) await api('PUT', `users/${name}`, { password: 'guest', tags: tag })
      await api('PUT', `permissions/shop/${tag}`, everything)
    }
    await connectClients()
    await defineLinks()
    await api('PUT', 'vhost-limits/shop/max-queues', { value: 100 })
    await api('POST', `${QUEUE}/messages/move`, { select: 'all', to: { queue: 'outbox' }, copy: true })

    const connection = (await api('GET', 'connections?page=1&name=web-shop')).items[0].name
    const examples = {
      queues: ['shop', 'orders'],
      streams: ['shop', 'events'],
      exchanges: ['shop', 'sales'],
      connections: [connection],
      channels: [`${connection} (1)`],
      nodes: [cluster.node(1).name],
      mqtt: ['shop', 'sensor-1'],
      'mqtt-retained': ['shop', 'state'],
      policies: ['shop', 'federated'],
      users: ['link'],
      vhosts: ['shop'],
      'federation-upstreams': ['shop', 'main'],
      shovels: ['shop', 'copies'],
      'dynamic-shovels': ['shop', 'copies'],
    }
    const paths = (await consoleRoutes(tour.page)).map(([first, length]) => {
      const rest = length === 0 ? [] : examples[first]
      expect(rest, `an example for the route ${first}`).toHaveLength(length)
      return [first, ...rest].map(encodeURIComponent).join('/')
    })
    addresses = [...paths, ...VIEWS]

    const { page } = tour
    page.on('request', (request) => pending.add(request))
    for (const event of ['requestfinished', 'requestfailed']) page.on(event, (request) => pending.delete(request))
    // A new document abandons the requests of the old one. A page that only rewrites its fragment does not.
    let search = ''
    page.on('framenavigated', (frame) => {
      const before = search
      search = new URL(frame.url()).search
      if (search !== before) pending.clear()
    })
  })
  afterAll(async () => {
    await device?.endAsync(true)
    await client?.close().catch(() => undefined) // The last test kills its node.
  })

  async function connectClients(): Promise<void> {
    const { api, cluster } = tour.console
    await api('PUT', 'stream/super-streams/shop/events', { partitions: 1 })
    client = await connect(uriOf('shop'), { clientProperties: { connection_name: 'web-shop' } })
    client.on('error', () => {})
    const channel = await client.createConfirmChannel()
    await channel.assertExchange('sales', 'fanout')
    const full = { maxLength: 1, overflow: 'reject-publish', deadLetterExchange: 'own' }
    await channel.assertQueue('orders', { ...full, arguments: { 'x-queue-leader-locator': 'client-local' } })
    await channel.assertQueue('outbox')
    await channel.bindQueue('orders', 'sales', '')
    await channel.prefetch(1)
    await channel.consume('events-0', () => {}, { arguments: { 'x-stream-group': 'billing' } })
    // The consumer holds one message, and the second fills the queue.
    const held = Promise.withResolvers()
    await channel.consume('orders', held.resolve)
    channel.publish('events', '0', Buffer.from('event'))
    channel.sendToQueue('orders', Buffer.from('first'))
    await held.promise
    channel.sendToQueue('orders', Buffer.from('second'))
    await channel.waitForConfirms()

    const { listeners } = JSON.parse(await cluster.node(1).mustCtl('status', '--formatter', 'json'))
    const { port } = listeners.find(({ protocol }) => protocol === 'mqtt')
    const options = {
      host: '127.0.0.1',
      port,
      username: 'shop:link',
      password: PASSWORD,
      clean: false,
      reconnectPeriod: 0,
    }
    const sleeper = await mqtt.connectAsync({ ...options, clientId: 'sleeper' })
    await sleeper.subscribeAsync('state', { qos: 1 })
    await sleeper.endAsync()
    device = await mqtt.connectAsync({ ...options, clientId: 'sensor-1' })
    device.on('error', () => {})
    await device.publishAsync('state', 'on', { qos: 1, retain: true })
  }

  /** A shovel and a link whose destination is the full queue, and a policy with a mistyped upstream. */
  async function defineLinks(): Promise<void> {
    const { api } = tour.console
    const policy = (name, pattern, definition) => api('PUT', `policies/shop/${name}`, { pattern, definition })
    const ends = { 'src-uri': uriOf('shop'), 'src-queue': 'outbox', 'dest-uri': uriOf('shop'), 'dest-queue': 'orders' }
    await api('PUT', 'parameters/shovel/shop/copies', { value: ends })
    await api('PUT', 'parameters/federation-upstream/shop/main', { value: { uri: uriOf('upstream') } })
    await policy('federated', '^sales$', { 'federation-upstream': 'main' })
    await policy('mistyped', '^returns$', { 'federation-upstream': 'mian' })
    await policy('dead-letters', '^orders$', { 'dead-letter-exchange': 'common', 'message-ttl': 3_600_000 })
    await until('the link runs', async () => (await api('GET', 'federation-links'))[0]?.status === 'running')
    await api('POST', 'exchanges/upstream/sales/messages', { messages: [{ routing_key: '', payload: 'federated' }] })
  }

  function uriOf(vhost: string): string {
    return `amqp://link:${PASSWORD}@${new URL(tour.console.cluster.node(1).uri).host}/${vhost}`
  }

  async function become(user: string): Promise<void> {
    await tour.page.goto('about:blank')
    await tour.page.context().clearCookies()
    await signIn(tour.page, tour.base, { user })
  }

  /** Returns the page's text once all its requests have been answered. A new query makes the browser load the page. */
  let loadCount = 0
  async function reload(address: string, awaited = ''): Promise<string> {
    const { page } = tour
    loadCount += 1
    await page.goto(`${tour.base}?${loadCount}#/${address}`)
    await (awaited === '' ? main() : main().getByText(awaited).first()).waitFor()
    await until(`#/${address} has loaded`, async () => {
      const wasIdle = pending.size === 0
      const drawn = await page.evaluate(`new Promise((done) => requestAnimationFrame(() => setTimeout(() =>
        done(document.querySelector('.loading') === null))))`)
      return wasIdle && drawn && pending.size === 0
    })
    return main().innerText()
  }

  /** The browser logs every refused request, which is no fault here. */
  function errors(): readonly string[] {
    return tour.complaints.splice(0).filter((complaint) => !/status of (?:40[134]|503)/.test(complaint))
  }

  async function faultsOfEveryPage(mustSay = ''): Promise<readonly string[]> {
    const faults: string[] = []
    for (const address of addresses) {
      const text = await reload(address, mustSay)
      const fields = await tour.page.evaluate(
        "[...document.querySelectorAll('input, textarea')].map(({ value }) => value)",
      )
      const found = [
        ...errors(),
        ...(text.match(NOTHING) ?? []).filter((claim) => !TRUE.test(claim)),
        ...(`${await tour.page.content()}${fields}`.includes(PASSWORD) ? ['shows a password'] : []),
        ...(text.includes(mustSay) ? [] : [`does not say “${mustSay}”`]),
      ]
      faults.push(...found.map((fault) => `#/${address}: ${fault}`))
    }
    return faults
  }

  test('a full queue, the shovel and link that feed it, and a mistyped upstream each have a finding', async () => {
    const { page } = tour
    await reload('')
    for (const title of [
      'are being nacked',
      'shovel cannot deliver',
      'main cannot deliver',
      'selects no existing upstream',
    ])
      await main().getByText(title).waitFor()
    await tour.inspect('overview with nacks')

    expect(await reload('shovels/shop/copies')).toMatch(/blocked.*nacks every message.*Moved\n0.*Nacked\n[1-9]/s)
    await tour.inspect('shovel that cannot deliver')
    expect(await reload('federation')).toMatch(/blocked.*nacks every message/s)
    await tour.inspect('link that cannot deliver')

    expect(await reload(QUEUE)).toMatch(
      /Effective policy\nmessage-ttl.*\nOverridden by arguments\ndead-letter-exchange/,
    )
    await tour.inspect('queue that nacks')
    await page.getByRole('link', { name: 'View nacks' }).click()
    await page.getByRole('table', { name: 'Recent events' }).getByText('Shovel copies').waitFor()
    await tour.inspect('nacks of a queue')
    const { causes } = await tour.console.api('GET', 'refusals')
    expect(
      causes.map(({ cause }) => cause),
      'the probes of the link are omitted',
    ).toEqual(['maxLength'])
  })

  test('the lists name an MQTT client, its backlog and the queues that need a node, and search in any case', async () => {
    expect(await reload('applications?name=SENSOR')).toMatch(/^sensor\slink/m)
    expect(await reload('mqtt?name=SLEEP')).toMatch(/sleeperqos1\s+1\s+1\s+0/)
    expect(await reload('queues?name=ORDERS')).toContain('1 of ')
    expect(await reload('queues?name=%2F%5EORD%2F')).toContain('1 of ')
    expect(await reload('policies?name=MISTYPED')).toContain('1 of ')
    expect(await reload('cluster')).toMatch(/would be unavailable\norders in shop/)
    await tour.inspect('queues that need a node')
  })

  test('the page of a connection that closes no longer shows it as running', async () => {
    const connection = await connect(uriOf('shop'), { clientProperties: { connection_name: 'brief' } })
    const { items } = await tour.console.api('GET', 'connections?page=1&name=brief')
    expect(await reload(`connections/${encodeURIComponent(items[0].name)}`)).toContain('running')
    await connection.close()
    await main().getByText('Not found: connection').waitFor()
    expect(await main().getByText('running').count()).toBe(0)
    await tour.page.goto('about:blank')
    expect(errors()).toEqual([])
  })

  test('the overview has the same totals for users who see the same messages', async () => {
    const { api } = tour.console
    await until('the totals agree', async () => {
      const [whole, ...parts] = await Promise.all(
        ['', 'vhosts/shop/', 'vhosts/upstream/'].map((at) => api('GET', `${at}overview`)),
      )
      return whole.queue_totals.messages === parts[0].queue_totals.messages + parts[1].queue_totals.messages
    })
  })

  test.each(TAGS)('every page is truthful to a user with the tag %s and permissions', async (tag) => {
    await become(tag)
    expect(await faultsOfEveryPage()).toEqual([])
  })

  test.each(TAGS)('every page is truthful to a user with the tag %s and no permissions', async (tag) => {
    await become(`${tag}-without`)
    const mustSay = tag === 'administrator' ? '' : 'You have no access to any virtual host.'
    expect(await faultsOfEveryPage(mustSay)).toEqual([])
  })

  test('every page says that the quorum is missing', async () => {
    await become('administrator')
    const { cluster } = tour.console
    await Promise.all([cluster.node(1).kill(), cluster.node(2).kill()])
    await until('the queue is down', async () => /^down$/m.test(await reload(QUEUE)))
    expect(await faultsOfEveryPage('This node has no metadata quorum')).toEqual([])
    expect(await reload(`nodes/${encodeURIComponent(cluster.node(1).name)}`)).toMatch(/^orders in shop\sdeleted/m)
    for (const address of ['', 'shovels']) {
      await reload(address)
      await tour.inspect(`without a quorum ${address}`)
    }
    expect(errors()).toEqual([])
  })
})
