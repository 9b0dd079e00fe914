// Vhosts, nodes, feature flags, preferences, TLS and path prefixes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromiumPath, signIn, visit } from '@warren/testkit/browser'
import { FIXED_CERTIFICATES } from '@warren/testkit/certificates'
import { freePort, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startConsole } from './support/console-cluster.ts'
import { AWKWARD, ConsoleTour, LISTS } from './support/console-tour.ts'
import { holdRepeatedRequests } from './support/repeated-requests.ts'

/** Ends with a right-to-left override. */
const TURNED = `${AWKWARD}\u202e`

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  async function choose(setting: string, value: string): Promise<void> {
    await tour.page.locator('.bar summary').click()
    await tour.page.getByLabel(setting).selectOption(value)
    await tour.page.keyboard.press('Escape')
  }

  test('invisible characters in names are marked on every page, and a vhost is deleted by typing its name', async () => {
    const { page, form, console } = tour
    const part = encodeURIComponent(TURNED)
    await tour.open(['vhosts'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill(TURNED)
    await form.getByLabel('Description').fill(TURNED)
    expect(await tour.ctlWords()).toEqual(['add_vhost', TURNED, '--description', TURNED])
    await form.getByRole('button', { name: 'Add virtual host' }).click()
    await form.waitFor({ state: 'detached' })
    await console.api('PUT', `users/${part}`, { password: 'secret', tags: TURNED.replaceAll(' ', '') })
    await console.api('PUT', `permissions/${part}/${part}`, { configure: '.*', write: '.*', read: '.*' })
    await console.api('PUT', `policies/${part}/${part}`, {
      pattern: '.*',
      definition: { 'dead-letter-routing-key': TURNED },
    })
    const address = new URL(console.cluster.node(2).uri)
    const login = {
      hostname: address.hostname,
      port: Number(address.port),
      username: TURNED,
      password: 'secret',
      vhost: part,
    }
    const client = await connect(login, { clientProperties: { connection_name: TURNED, product: TURNED } })
    client.on('error', () => undefined) // Its vhost is deleted.
    const channel = await client.createChannel()
    await channel.assertExchange(TURNED, 'direct')
    await channel.assertQueue(TURNED, { arguments: { [TURNED]: TURNED } })
    await channel.bindQueue(TURNED, TURNED, TURNED)
    await channel.consume(TURNED, () => undefined, { consumerTag: TURNED })
    channel.publish(TURNED, TURNED, Buffer.from(TURNED), { headers: { [TURNED]: TURNED }, messageId: TURNED })
    const own = `${part}/${part}`
    const places = [
      ...[...LISTS, 'permissions'],
      ...['', '?tab=messages', '?tab=clients', '?tab=routes', '?form=bind'].map((query) => `queues/${own}${query}`),
      ...[`exchanges/${own}`, `policies/${own}`, `users/${part}`, `vhosts/${part}`],
    ]
    const turned: string[] = []
    for (const place of places) {
      await tour.leave()
      await page.goto(`${tour.base}#/${place}`)
      await page.getByRole('main').getByText('U+202E').filter({ visible: true }).first().waitFor()
      await tour.inspect(`names ${place.replaceAll(part, 'NAME')}`)
      // A command has to be exact.
      const text = await page.evaluate(`(() => {
        const main = document.querySelector('main').cloneNode(true)
        for (const line of main.querySelectorAll('.command')) line.remove()
        return main.textContent
      })()`)
      if (String(text).includes('\u202e')) turned.push(place.replaceAll(part, 'NAME'))
    }
    expect(turned).toEqual([])

    await page.getByRole('button', { name: 'Delete' }).click()
    const question = page.getByRole('dialog')
    await question.getByText(/^Queue .* will be deleted/).waitFor()
    await question.getByRole('textbox').fill(`${AWKWARD}[U+202E]`)
    await question.getByRole('button', { name: 'Delete vhost' }).click()
    await page.getByText('1 vhost', { exact: true }).waitFor()
  })

  test('leaders are rebalanced, and the cluster name appears in confirmations', async () => {
    const { page, form, console } = tour
    for (const name of ['a', 'b', 'c']) await tour.declare(name, { 'x-queue-type': 'quorum' })
    await tour.open(['cluster'])
    await page.getByText(/^3 of 3 disc nodes running, quorum available; .* can be stopped/).waitFor()
    await page.getByText('metadata leader').waitFor()
    await page.getByRole('link', { name: 'Rebalance' }).click()
    await form.getByRole('button', { name: 'Rebalance' }).click()
    await until('each node leads one', async () => {
      const queues = (await console.api('GET', 'queues/%2F?columns=node')) as readonly { readonly node: string }[]
      return new Set(queues.map(({ node }) => node)).size === 3
    })
    await form.waitFor({ state: 'detached' })
    await page.getByRole('link', { name: 'Rename' }).click()
    await form.getByLabel('Name', { exact: true }).fill(AWKWARD)
    await form.getByRole('button', { name: 'Save name' }).click()
    await page.locator('.bar').getByText(AWKWARD).waitFor()
    await tour.open(['feature-flags'])
    await page.getByRole('row', { name: /^quorum_queue .* enabled/ }).waitFor()
    await page.getByRole('button', { name: 'Enable all' }).click()
    await page.getByRole('dialog').getByText(`in cluster  ${AWKWARD}`).waitFor()
    const enabled = page.waitForResponse(/feature-flags\/all\/enable$/)
    await page.getByRole('dialog').getByRole('button', { name: 'Enable' }).click()
    expect((await enabled).ok()).toBe(true)
    await expect.poll(() => page.title()).toContain(AWKWARD)
  })

  test('a feature flag is enabled after a confirmation', async () => {
    const { page } = tour
    // A new cluster has all flags enabled, so the list is mocked until the confirmation.
    const list = /api\/feature-flags\?/
    await page.route(list, (route) => route.fulfill({ json: [{ name: 'quorum_queue', desc: '', state: 'disabled' }] }))
    await tour.leave()
    await tour.open(['feature-flags'])
    await page.getByRole('button', { name: 'Enable', exact: true }).click()
    await page.getByRole('dialog').getByText('Enable quorum_queue?').waitFor()
    await page.unroute(list)
    const enabled = page.waitForResponse(/feature-flags\/quorum_queue\/enable$/)
    await page.getByRole('dialog').getByRole('button', { name: 'Enable' }).click()
    expect((await enabled).ok()).toBe(true)
    await page.getByRole('row', { name: /^quorum_queue .* enabled/ }).waitFor()
  })

  test('an operator policy is added, counts its queues and is deleted', async () => {
    const { page, form } = tour
    await tour.declare('bounded')
    await tour.open(['policies'], 'kind=operator&form=add')
    await form.getByLabel('Name', { exact: true }).fill('ceiling')
    await form.getByLabel('Pattern').fill('^bounded$')
    await tour.addArgument('Max length')
    await form.getByLabel('Max length').fill('10')
    await form.getByRole('button', { name: 'Add policy' }).click()
    await page.getByRole('row', { name: /^ceiling .* 1 queue / }).waitFor()
    expect(await tour.queue('bounded')).toMatchObject({ operator_policy: 'ceiling' })
    await page.getByRole('link', { name: 'ceiling' }).click()
    await page.getByRole('link', { name: 'bounded' }).waitFor()
    await page.getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete policy' }).click()
    await page.locator('.empty').waitFor()
  })

  test('a chart has its numbers as a table, and its range is in the address', async () => {
    const { page } = tour
    await tour.open(['nodes', tour.console.cluster.node(1).name])
    await page.getByLabel('Time range').selectOption('minute')
    await page.reload()
    expect(await page.getByLabel('Time range').inputValue()).toBe('minute')
    await page.getByText('Show as table').first().click()
    await page.getByRole('table', { name: 'Memory' }).getByText(/MiB/).first().waitFor()
  })

  test('times use the browser’s time zone or UTC, and show the exact value on hover and focus', async () => {
    const { page } = tour
    const session = await page.context().newCDPSession(page)
    await session.send('Emulation.setTimezoneOverride', { timezoneId: 'Asia/Tokyo' })
    await tour.publish('a', ['one'])
    await page.goto('about:blank')
    await tour.open(['queues', '/', 'a'], 'tab=messages')
    const time = page.locator('.bar-line time')
    const exact = (await time.getAttribute('title')) ?? ''
    const clock = (hours: number): string => new Date(Date.parse(exact) + hours * 3_600_000).toISOString().slice(11, 19)
    expect(await time.textContent()).toContain(clock(9))
    expect(await page.getByLabel('Time zone').textContent()).toContain('Asia/Tokyo')
    const added = async () =>
      String(await page.evaluate(`getComputedStyle(document.querySelector('.bar-line time'), '::after').content`))
    expect(await added()).toBe('none')
    await time.focus()
    await page.keyboard.press('Shift+Tab')
    await page.keyboard.press('Tab')
    expect(await added()).toMatch(/\d{4}-\d\d-\d\dT[\d:.]+Z/)
    await choose('Time zone', 'utc')
    await time.getByText(clock(0)).waitFor()
  })

  test('rates are labelled as averages', async () => {
    const { page } = tour
    await tour.open(['exchanges'])
    expect(await page.getByText('0/s').first().getAttribute('title')).toMatch(/^Rates are averages/)
    await tour.open([])
    await page.getByRole('figure').getByText('averaged over 5 s').waitFor()
  })

  test('a rate is a dash until it has two samples', async () => {
    const { page, console } = tour
    await console.api('PUT', 'vhosts/fresh', {})
    onTestFinished(async () => {
      await tour.leave()
      await console.api('DELETE', 'vhosts/fresh')
    })
    const release = await holdRepeatedRequests(page)
    await tour.open([], 'vhost=fresh')
    const rate = page
      .getByRole('row', { name: /^Connections/ })
      .getByRole('cell')
      .nth(1)
    await rate.getByText('–').waitFor()
    release()
    await rate.getByText(/\d\/s$/).waitFor()
  })

  test('the theme follows the system until one is chosen, which persists', async () => {
    const { page } = tour
    const isDark = async (): Promise<boolean> =>
      Number(/\d+/.exec(String(await page.evaluate('getComputedStyle(document.body).backgroundColor')))?.[0]) < 128
    await page.emulateMedia({ colorScheme: 'dark' })
    expect(await isDark()).toBe(true)
    await page.emulateMedia({ colorScheme: 'light' })
    expect(await isDark()).toBe(false)
    await choose('Theme', 'dark')
    await page.reload()
    await page.getByRole('main').waitFor()
    expect(await isDark()).toBe(true)
  })

  test('over TLS the session cookie is secure and has the configured lifetime', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'warren-tls-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    const port = await freePort()
    const files = FIXED_CERTIFICATES
    const settings = {
      'ssl.port': port,
      'ssl.ip': '127.0.0.1',
      login_session_timeout: 5,
      'ssl.certfile': join(files, 'node.pem'),
      'ssl.keyfile': join(files, 'node-key.pem'),
    }
    writeFileSync(
      join(folder, 'node.conf'),
      Object.entries(settings)
        .map(([key, value]) => `management.${key} = ${value}\n`)
        .join(''),
    )
    const cluster = await startCluster(1, { joined: false, flags: ['--config', join(folder, 'node.conf')] })
    onTestFinished(() => cluster.close())
    const cookie = await new Promise<string | undefined>((done, failed) => {
      const options = {
        host: '127.0.0.1',
        port,
        servername: 'localhost',
        ca: readFileSync(join(files, 'ca.pem')),
        agent: false,
        method: 'POST',
        path: '/api/session',
        headers: { 'x-warren-console': '1' },
      }
      request(options, (response) => done(response.resume().headers['set-cookie']?.[0]))
        .on('error', failed)
        .end(JSON.stringify({ username: 'guest', password: 'guest' }))
    })
    expect(cookie).toMatch(/; Max-Age=(?:300|2\d\d); HttpOnly; SameSite=Strict; Secure$/)
  })

  test('the console works under a path prefix and requests nothing outside it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'warren-prefix-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    writeFileSync(join(folder, 'node.conf'), 'management.path_prefix = /rabbit\n')
    const below = await startConsole(1, ['--config', join(folder, 'node.conf')])
    onTestFinished(() => below.cluster.close())
    const base = `${below.bases[0]}rabbit/`
    const { page, complaints, close } = await visit(base)
    onTestFinished(close)
    await signIn(page, base, { hash: '#/queues?form=add' })
    await page.getByRole('complementary').getByLabel('Name', { exact: true }).fill(AWKWARD)
    await page.getByText('Equivalent commands').click()
    await page.getByText(`${base}api/queues/%2F/`).waitFor()
    await page.getByRole('button', { name: 'Add queue' }).click()
    await page.getByText('Healthy: the queue is empty').waitFor()
    await page.goto(`${base}#/queues`)
    await page.getByRole('columnheader', { name: 'Ready' }).waitFor()
    // One node, and one vhost.
    await expect.poll(() => page.getByRole('columnheader', { name: /Replicas|Vhost/ }).count()).toBe(0)
    expect(complaints).toEqual([])
  })
})
