// The pages and actions offered for each tag and permission.

import { chromiumPath, signIn } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

const COMMON = [
  'Overview',
  'Queues',
  'Streams',
  'MQTT',
  'Exchanges',
  'Connections',
  'Channels',
  'Consumers',
  'Nacks and drops',
  'Policies',
  'History',
  'Jobs',
  'Virtual hosts',
]
const MENUS = {
  management: COMMON,
  policymaker: COMMON,
  monitoring: [...COMMON, 'Cluster', 'Shovels'],
  administrator: [...COMMON, 'Cluster', 'Shovels', 'Users', 'Definitions', 'Feature flags'],
}
const QUEUE = `mine ${AWKWARD}`

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  let client: ChannelModel
  beforeAll(async () => {
    const { api, cluster } = tour.console
    for (const tag of Object.keys(MENUS)) {
      await api('PUT', `users/${tag}`, { password: 'secret', tags: tag })
      await api('PUT', `permissions/%2F/${tag}`, { configure: '', write: '', read: '^mine' })
    }
    await api('PUT', 'users/nobody', { password: 'secret', tags: 'management' })
    await api('PUT', 'users/untagged', { password: 'secret', tags: '' })
    await api('PUT', 'vhosts/other', {})
    await api('PUT', 'queues/other/elsewhere', { durable: true })
    for (const name of [QUEUE, 'foreign']) {
      await tour.declare(name)
      await tour.publish(name, ['one'])
    }
    client = await connect(cluster.node(2).uri, { clientProperties: { connection_name: 'of-guest' } })
  })
  afterAll(() => client?.close())

  async function become(user: string, hash: string): Promise<void> {
    await tour.page.goto('about:blank')
    await tour.page.context().clearCookies()
    await signIn(tour.page, tour.base, { user, password: user === 'guest' ? 'guest' : 'secret', hash })
  }
  const buttons = (): Promise<readonly string[]> =>
    tour.page.locator('.page-head > .actions > :is(a, button)').allTextContents()
  const shows = (read: () => Promise<readonly unknown[]>, texts: readonly string[]): Promise<void> =>
    until(`it shows [${texts.join(', ')}]`, async () => {
      expect(await read()).toEqual(texts)
      return true
    })
  /** The browser logs each refusal, and the page repeats a refused request until it is left. */
  const forgiveRefusals = async (): Promise<void> => {
    await tour.page.goto('about:blank')
    expect(tour.complaints.splice(0).filter((complaint) => !/status of 40[01]/.test(complaint))).toEqual([])
  }

  test.each(Object.entries(MENUS))('the tag %s gets its pages and sees only permitted objects', async (tag, menu) => {
    const { page } = tour
    const [isMonitor, isAdministrator] = [menu.includes('Cluster'), menu.includes('Users')]
    await become(tag, '#/queues')
    await page.getByRole('link', { name: 'foreign' }).waitFor()
    expect(await page.getByRole('link', { name: 'elsewhere' }).count()).toBe(isAdministrator ? 1 : 0)
    const links = page.locator('nav.side').getByRole('link')
    expect((await links.allTextContents()).toSorted()).toEqual(menu.toSorted())
    for (const title of menu) {
      await links.filter({ hasText: title }).click()
      await page.getByRole('heading', { level: 1, name: title.split(' ')[0] }).waitFor()
      await page.locator('.loading').first().waitFor({ state: 'detached' })
      if (title === 'Policies')
        expect(await buttons()).toEqual(tag === 'policymaker' || isAdministrator ? ['Add a policy'] : [])
      if (title === 'Virtual hosts')
        expect(await page.getByRole('row', { name: /^other/ }).count()).toBe(isMonitor ? 1 : 0)
      if (title === 'Overview')
        expect(await page.getByRole('heading', { name: 'Nodes' }).count()).toBe(isMonitor ? 1 : 0)
    }
    await tour.open(['limits'])
    await page.locator('.empty').waitFor()
    await tour.open(['connections'])
    await page.getByText(isMonitor ? 'of-guest' : 'other users’ clients').waitFor()
    if (!isMonitor) return
    await page.getByLabel('select all rows on this page').check()
    await page.getByText('1 connection selected').waitFor()
    expect(await page.getByRole('button', { name: 'Close' }).count()).toBe(isAdministrator ? 1 : 0)
  })

  test.each(['management', 'administrator'])(
    '%s gets the buttons that the permissions allow, and errors name the missing permission',
    async (user) => {
      const { page } = tour
      await become(user, `#/queues/%2F/${encodeURIComponent(QUEUE)}?tab=messages`)
      await page.getByRole('link', { name: 'Delete messages' }).waitFor()
      await page.getByRole('button', { name: 'Purge' }).waitFor()
      expect(await buttons()).toEqual(['Purge'])
      await tour.inspect(`rights ${user}`)
      const asked = page.waitForResponse(/amq\.direct\/permissions$/)
      await tour.open(['exchanges', '/', 'amq.direct'])
      expect(await (await asked).json()).toEqual({ configure: false, write: false, read: false, publish: false })
      await page.getByText('None.', { exact: true }).first().waitFor()
      expect(await buttons()).toEqual([])
      await tour.open(['queues', '/', 'foreign'], 'tab=messages')
      await page.getByText("You need the read permission on queue 'foreign' in vhost '/'.").waitFor()
      expect(await buttons()).toEqual([])
      await forgiveRefusals()
    },
  )

  test('a user without configure permission is not offered add or delete in lists or search', async () => {
    const { page } = tour
    await become('management', '#/exchanges')
    await page.getByRole('link', { name: 'amq.direct' }).waitFor()
    await shows(buttons, [])
    await tour.open(['queues'])
    await page.getByRole('link', { name: 'foreign' }).waitFor()
    expect(await buttons()).toEqual([])
    await page.getByLabel('select all rows on this page').check()
    expect(await page.locator('.bulk button').allTextContents()).toEqual(['Purge', 'Clear'])
    await page.getByRole('banner').getByRole('button', { name: 'Search' }).click()
    const finder = page.getByRole('dialog')
    await finder.getByRole('combobox').fill('purge mine')
    await finder.getByRole('option', { name: /^Purge mine/ }).waitFor()
    await finder.getByRole('combobox').fill('delete mine')
    await finder.getByText('No matching queue that you are permitted to delete').waitFor()
    await finder.getByRole('combobox').fill('Add a')
    await finder.getByText('No matches.').waitFor()
  })

  test('a monitor chooses among the vhosts that it may enter, and adds only where it may configure', async () => {
    const { page, form, console } = tour
    await console.api('PUT', 'vhosts/own', {})
    onTestFinished(async () => void (await console.api('DELETE', 'vhosts/own')))
    await console.api('PUT', 'permissions/own/monitoring', { configure: '.*', write: '', read: '' })
    await become('monitoring', '#/queues')
    const choices = () => page.locator('.choice', { hasText: 'Virtual host' }).getByRole('option').allTextContents()
    await shows(choices, ['all vhosts', 'vhost /', 'vhost own'])
    await page.getByRole('link', { name: 'Add a queue' }).click()
    await shows(() => form.getByLabel('Virtual host').getByRole('option').allTextContents(), ['own'])
    await tour.open(['queues'], 'vhost=%2F')
    await shows(buttons, [])
  })

  test('the overview is limited to the vhost in the URL, which requires access', async () => {
    const { page } = tour
    await become('guest', '#/')
    const number = (name: string) => page.locator('.stats > div', { hasText: name }).locator('dd').first().textContent()
    const numbers = () => Promise.all(['Queues', 'Ready', 'Connections'].map(number))
    await shows(numbers, ['3', '2', '1'])
    await page.getByText('2 queues: no consumers').click()
    await page.getByRole('link', { name: 'foreign' }).waitFor()
    await page.getByLabel('Virtual host').selectOption('other')
    await shows(numbers, ['1', '0', '0'])
    await page.getByRole('link', { name: 'foreign' }).waitFor({ state: 'detached' })
    expect(new URL(page.url()).hash).toBe('#/?vhost=other')
    await tour.inspect('overview of a vhost')
    await page.getByLabel('Virtual host').selectOption('/')
    await shows(numbers, ['2', '2', '1'])
    await become('management', '#/?vhost=other')
    await page.getByText("You have no permissions in the virtual host 'other'.").waitFor()
    await forgiveRefusals()
  })

  test('a forbidden page names the required tag, and the error does not carry over to the next page', async () => {
    const { page } = tour
    await become('management', '#/users')
    await page.getByText('The “administrator” tag is required').waitFor()
    await tour.open(['cluster'])
    await page.getByText('The “monitoring” or').first().waitFor()
    await tour.open(['queues'])
    await page.getByRole('link', { name: 'foreign' }).waitFor()
    expect(await page.getByText('tag is required').count()).toBe(0)
    await forgiveRefusals()
  })

  test('a bulk action reports each result and keeps the failed rows selected', async () => {
    const { page } = tour
    await become('management', '#/queues')
    await page.getByLabel('select all rows on this page').check()
    await page.getByRole('button', { name: 'Purge' }).click()
    const question = page.getByRole('dialog')
    await question.getByRole('textbox').fill('2')
    await question.getByRole('button', { name: 'Purge 2 queues' }).click()
    await question.getByRole('alert').getByText('foreign in /', { exact: true }).waitFor()
    await question.getByRole('button', { name: 'Close' }).click()
    await page.getByText('1 queue selected').waitFor()
    expect(
      await page
        .getByRole('row', { name: /foreign/ })
        .getByRole('checkbox')
        .isChecked(),
    ).toBe(true)
    await tour.holds(QUEUE, [])
    await tour.holds('foreign', ['one'])
    await forgiveRefusals()
  })

  test('a user without the monitoring tag sees only the resource, node and start of an alarm', async () => {
    const { page } = tour
    const node = tour.console.cluster.node(1)
    await node.mustCtl('set_vm_memory_high_watermark', 'absolute', '1')
    onTestFinished(async () => void (await node.mustCtl('set_vm_memory_high_watermark', '0.8')))
    await become('management', '#/policies')
    const alarm = page.getByRole('alert').filter({ hasText: `blocked: ${node.name} is over its memory limit` })
    await alarm.getByText(/Since \d+:\d+:\d+/).waitFor()
    const told = await page.waitForResponse(/api\/alarms$/)
    expect(await told.json()).toEqual([{ node: node.name, resource: 'memory', since: expect.any(Number) }])
    await node.mustCtl('set_vm_memory_high_watermark', '0.8')
    await alarm.waitFor({ state: 'detached' })
  })

  test('a user without any vhost gets an explanation', async () => {
    await become('nobody', '#/queues')
    await tour.page.getByText('You have no access to any virtual host.').waitFor()
    await tour.inspect('no-vhost')
  })

  test('sign-in errors are shown in the form, without the browser’s password prompt', async () => {
    const { page } = tour
    await page.goto('about:blank')
    await page.context().clearCookies()
    await page.goto(tour.base)
    for (const [user, password, word] of [
      ['guest', 'wrong', 'Incorrect username or password'],
      ['untagged', 'secret', '“management”'],
    ] as const) {
      await page.getByLabel('Username').fill(user)
      await page.getByLabel('Password').fill(password)
      await page.getByRole('button', { name: 'Sign in' }).click()
      await page.getByText(word).waitFor()
      expect(await page.getByLabel('Username').inputValue()).toBe(user)
    }
    await forgiveRefusals()
  })
})
