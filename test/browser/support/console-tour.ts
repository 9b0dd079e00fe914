/**
 * One signed-in browser for all tests of a file. A test fails on a browser error or a layout or accessibility fault.
 */
import { execFileSync } from 'node:child_process'
import { leavePage, signIn, type Visit, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import type { Locator, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect } from 'vitest'
import { type ConsoleCluster, startConsole } from './console-cluster.ts'
import { faultsOf } from './inspection.ts'

/** Markup, quotes, slashes, an escape, and other scripts. */
export const AWKWARD = `<b>x</b> "ünï"/%2F 'q' ب🐇`

/** The lists that contain user-chosen names. */
export const LISTS = 'queues exchanges connections applications channels consumers policies users vhosts'.split(' ')

export class ConsoleTour {
  #started: { readonly console: ConsoleCluster; readonly visited: Visit } | undefined = undefined
  readonly #faults: string[] = []

  /**
   * Call inside `describe`. The browser uses the last node; API calls use the first, which leads the declared queues.
   */
  constructor(nodes: number, flags: readonly string[] = []) {
    let console: ConsoleCluster | undefined
    beforeAll(async () => {
      console = await startConsole(nodes, flags)
      this.#started = { console, visited: await visit(console.bases.at(-1) ?? '') }
      await signIn(this.page, this.base)
    })
    afterEach(() => {
      expect([...this.#faults.splice(0), ...this.complaints.splice(0)]).toEqual([])
    })
    afterAll(async () => {
      await this.#started?.visited.close()
      await console?.cluster.close()
    })
  }

  get console(): ConsoleCluster {
    return this.#running().console
  }

  get page(): Page {
    return this.#running().visited.page
  }

  /** A test that expects a refusal removes the browser's error from this list. */
  get complaints(): string[] {
    return this.#running().visited.complaints
  }

  get base(): string {
    return this.console.bases.at(-1) ?? ''
  }

  /** The open form. */
  get form(): Locator {
    return this.page.getByRole('complementary')
  }

  /** `parts` are unencoded; `query` is already encoded. */
  async open(parts: readonly string[], query = ''): Promise<void> {
    await this.page.goto(`${this.base}#/${parts.map(encodeURIComponent).join('/')}${query === '' ? '' : `?${query}`}`)
  }

  /** Call it before deleting an object that the page shows, or opening a form that resembles the open one. */
  leave(): Promise<void> {
    return leavePage(this.page, this.base)
  }

  async inspect(name: string): Promise<void> {
    this.#faults.push(...(await faultsOf(this.page, name)))
    if ((await this.page.locator('b', { hasText: /^x$/ }).count()) > 0) this.#faults.push(`${name}: a name is markup`)
  }

  /** Adds a known argument to the open form by its label. The option's text also contains the key. */
  async addArgument(label: string, editor: string | RegExp = /^Add to (?:Arguments|Definition)/): Promise<void> {
    const select = this.form.getByLabel(editor)
    const option = select.getByRole('option', { name: new RegExp(`^${label} \\(`) })
    await select.selectOption(await option.getAttribute('value'))
  }

  async declare(queue: string, table: object = {}): Promise<void> {
    await this.console.api('PUT', `queues/%2F/${encodeURIComponent(queue)}`, { durable: true, arguments: table })
  }

  /** Publishes through the default exchange. */
  async publish(queue: string, payloads: readonly string[], headers: object = {}): Promise<void> {
    const messages = payloads.map((payload) => ({ routing_key: queue, payload, properties: { headers } }))
    await this.console.api('POST', 'exchanges/%2F/amq.default/messages', { messages })
  }

  async queue(name: string): Promise<Readonly<Record<string, unknown>>> {
    return (await this.console.api('GET', `queues/%2F/${encodeURIComponent(name)}`)) as Record<string, unknown>
  }

  /** Waits until the queue has these bodies, and no others. */
  async holds(queue: string, payloads: readonly string[]): Promise<void> {
    await until(`${queue} holds ${payloads.join(', ')}`, async () => {
      const page = await this.console.api('GET', `queues/%2F/${encodeURIComponent(queue)}/messages`)
      const found = (page as { readonly items: readonly { readonly payload: string }[] }).items
      expect(found.map(({ payload }) => payload)).toEqual(payloads)
      return true
    })
  }

  /** Confirms the open dialog with its button, after typing the text that it asks for, if any. */
  async agree(button: string, typed?: string): Promise<void> {
    const dialog = this.page.getByRole('dialog')
    if (typed !== undefined) await dialog.getByRole('textbox').fill(typed)
    await dialog.getByRole('button', { name: button }).click()
  }

  /** The arguments of `ctl` that the open form shows, as a shell reads them. */
  async ctlWords(): Promise<readonly string[]> {
    await this.form.getByText('Equivalent commands').click()
    const line = (await this.form.locator('pre', { hasText: /^ctl / }).textContent()) ?? ''
    const words = execFileSync('sh', ['-c', `ctl() { printf '%s\\0' "$@"; }; ${line}`], { encoding: 'utf8' })
    return words.split('\0').slice(0, -1)
  }

  #running(): { readonly console: ConsoleCluster; readonly visited: Visit } {
    if (this.#started === undefined) throw new Error('the tour has not begun')
    return this.#started
  }
}
