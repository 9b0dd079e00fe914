// The main flows without a pointer, by an administrator on a large screen and by an ordinary user on a small dark one.

import { chromiumPath, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import type { Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

/** More than twice the number of focusable elements on any of these pages. */
const TABS_MAX = 200

class Keyboard {
  readonly #page: Page

  constructor(page: Page) {
    this.#page = page
  }

  async press(target: Locator, key = 'Enter'): Promise<void> {
    await this.#reach(target)
    await this.#page.keyboard.press(key)
  }

  async type(target: Locator, text: string): Promise<void> {
    await this.#reach(target)
    await this.#page.keyboard.type(text)
  }

  /** The popup of a `select` is native, so a test cannot tell when it accepts keys. */
  async choose(target: Locator, label: string): Promise<void> {
    await this.#reach(target)
    await target.selectOption({ label })
  }

  /** Moves the focus with Tab only. */
  async #reach(target: Locator): Promise<void> {
    await target.waitFor()
    const focused = target.and(this.#page.locator(':focus'))
    for (let tabs = 0; (await focused.count()) === 0; tabs += 1) {
      if (tabs === TABS_MAX) throw new Error(`Tab does not lead to ${String(target)}`)
      await this.#page.keyboard.press('Tab')
    }
  }
}

describe.runIf(chromiumPath() !== undefined)('in a browser, by keys alone', () => {
  let console: ConsoleCluster
  beforeAll(async () => {
    console = await startConsole(1)
    await console.api('PUT', 'users/anna', { password: 'anna', tags: 'management' })
    await console.api('PUT', 'permissions/%2F/anna', { configure: '.*', write: '.*', read: '.*' })
    await console.api('PUT', 'queues/%2F/aside', { durable: true })
  })
  afterAll(() => console?.cluster.close())

  async function signedIn(user: string, hash: string, look = {}) {
    const [base = ''] = console.bases
    const { page, complaints, close } = await visit(base, look)
    onTestFinished(close)
    const keys = new Keyboard(page)
    await page.goto(base + hash)
    await keys.type(page.getByLabel('Username'), user)
    await keys.type(page.getByLabel('Password'), `${user}\n`)
    await page.getByRole('main').waitFor()
    const link = (name: string | RegExp) => page.getByRole('main').getByRole('link', { name, exact: true })
    return { page, complaints, keys, link, form: page.getByRole('complementary') }
  }

  test.each([
    ['guest', { width: 1360 }],
    ['anna', { width: 360, isDark: true }],
  ])('%s adds a queue, publishes, finds a message, moves it and deletes the queue', async (user, look) => {
    const { page, complaints, keys, link, form } = await signedIn(user, '#/queues', look)
    const name = `of-${user}`
    await keys.press(link(/^Add/))
    await keys.type(form.getByLabel('Name', { exact: true }), `${name}\n`)
    await page.getByRole('heading', { level: 1, name }).waitFor()

    for (const body of ['hay', `needle ${name}`]) {
      await keys.press(link('Publish'))
      await keys.type(form.getByLabel('Body', { exact: true }), body)
      await form.getByText('accepts the message').waitFor()
      await keys.press(form.getByRole('button', { name: 'Publish message' }))
      await form.getByText('Published.').waitFor()
      await page.locator(':focus', { hasText: 'Publish message' }).waitFor()
      await page.keyboard.press('Escape')
      await form.waitFor({ state: 'hidden' })
    }
    await page.getByText('No consumers, 2 messages ready').waitFor()

    await keys.press(link('Messages'))
    await page.getByText('2 of 2 messages').waitFor()
    await keys.type(page.getByLabel('Contains'), 'needle\n')
    await page.getByText(', 1 found').waitFor()
    await page.getByLabel('Contains').and(page.locator(':focus')).waitFor()
    await keys.press(page.getByRole('table', { name: 'Messages' }).getByRole('link'))
    await form.locator('pre', { hasText: 'needle' }).waitFor()
    await page.keyboard.press('Escape')
    await form.waitFor({ state: 'hidden' })

    await keys.press(page.locator('tbody').getByRole('checkbox'), 'Space')
    await keys.press(link('Move 1 selected'))
    await keys.type(form.getByLabel('Destination name'), 'aside')
    await keys.press(form.getByRole('button', { name: 'Move messages' }))
    await keys.press(page.getByRole('dialog').getByRole('button', { name: 'Move messages' }))
    await form.getByText('done', { exact: true }).waitFor()
    await page.keyboard.press('Escape')
    await form.waitFor({ state: 'hidden' })
    expect(JSON.stringify(await console.api('GET', 'queues/%2F/aside/messages'))).toContain(`needle ${name}`)

    expect(complaints).toEqual([])
    await keys.press(page.getByRole('button', { name: 'Delete', exact: true }))
    await keys.type(page.getByRole('dialog').getByRole('textbox'), name)
    await keys.press(page.getByRole('button', { name: `Delete queue ${name}` }))
    await page.getByRole('heading', { level: 1, name: 'Queues' }).waitFor()
    await expect(console.api('GET', `queues/%2F/${name}`)).rejects.toThrow('404')
  })

  test('an administrator adds a policy with its preview, and a user', async () => {
    const { page, complaints, keys, link, form } = await signedIn('guest', '#/policies')
    await keys.press(link(/^Add/).first())
    await keys.type(form.getByLabel('Name', { exact: true }), 'short')
    await keys.type(form.getByLabel('Pattern'), '^aside$')
    await keys.choose(form.getByLabel(/^Add to (?:Arguments|Definition)/), 'Max length (max-length)')
    await keys.type(form.getByLabel('Max length'), '1000')
    await form.getByText('1 object will change').waitFor()
    await keys.press(form.getByRole('button', { name: 'Add policy' }))
    await link('short').waitFor()
    expect(await console.api('GET', 'policies/%2F/short')).toMatchObject({ definition: { 'max-length': 1000 } })

    await keys.press(page.getByRole('navigation').getByRole('link', { name: 'Users' }))
    await keys.press(link('Add a user'))
    await keys.type(form.getByLabel('Name', { exact: true }), 'bob')
    await keys.type(form.getByLabel('New password'), 'secret')
    await keys.press(form.getByRole('checkbox', { name: /^monitoring/ }), 'Space')
    await keys.press(form.getByRole('button', { name: 'Add user' }))
    await until('it is there', async () => JSON.stringify(await console.api('GET', 'users/bob')).includes('monitoring'))
    expect(complaints).toEqual([])
  })
})
