// Forms that could lose data, commands that users copy, and names that are hard to address.

import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)

  test('a policy that drops messages needs a confirmation, and its submit button is in view', async () => {
    const { page, form } = tour
    await tour.declare('orders')
    await tour.publish('orders', ['1', '2', '3'])
    await tour.open(['policies'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill('cap')
    await form.getByLabel('Pattern').fill('^orders$')
    for (const label of ['Overflow behaviour', 'Message deduplication', 'Mirror sync mode'])
      await tour.addArgument(label)
    await form.getByRole('button', { name: 'Remove ha-sync-mode' }).click()
    await tour.addArgument('Max length')
    await form.getByLabel('Max length', { exact: true }).fill('1')
    await form.getByText('1 object will change').waitFor()
    await page.evaluate(`document.querySelector('.panel').scrollTo(0, 0)`)
    expect(await page.evaluate(`document.querySelector('.panel').scrollHeight > innerHeight`)).toBe(true)
    const button = await form.getByRole('button', { name: 'Add policy' }).boundingBox()
    expect(Number(button?.y) + Number(button?.height)).toBeLessThan(Number(page.viewportSize()?.height))
    await page.keyboard.press('Enter')
    const dialog = page.getByRole('dialog')
    await dialog.getByText(/^2 messages of queue 'orders' .* will be lost/).waitFor()
    await tour.holds('orders', ['1', '2', '3'])
    await dialog.getByRole('textbox').fill('cap')
    await dialog.getByRole('button', { name: 'Apply policy' }).click()
    await tour.holds('orders', ['3'])
    await dialog.waitFor({ state: 'hidden' })
  })

  test('adding a user who already exists needs a confirmation', async () => {
    const { page, form, console } = tour
    await console.api('PUT', 'users/billing', { password: 'first', tags: 'monitoring' })
    await tour.open(['users'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill('billing')
    await form.getByLabel('New password').fill('second')
    await page.keyboard.press('Enter')
    await page.getByRole('dialog', { name: 'Replace user billing?' }).waitFor()
    expect(await console.api('GET', 'users/billing')).toMatchObject({ tags: ['monitoring'] })
    await page.getByRole('button', { name: 'Replace user' }).click()
    await page.getByRole('heading', { level: 1, name: 'billing' }).waitFor()
    expect(await console.api('GET', 'users/billing')).toMatchObject({ tags: [] })
  })

  test('a copied command works for names that look like options', async () => {
    const { form, console } = tour
    await console.api('PUT', 'vhosts/-v', {})
    await console.api('PUT', 'queues/-v/--help', { durable: true })
    await tour.open(['queues', '-v', '--help'], 'form=change')
    await form.getByLabel('Name', { exact: true }).fill('-n')
    await console.cluster.node(1).mustCtl(...(await tour.ctlWords()))
    expect(await console.api('GET', 'queues/-v?columns=name')).toEqual([{ name: '-n' }])
  })

  test.each(['.', '..', '...'])('the queue named %s opens, with its messages', async (name) => {
    const { page, form, console } = tour
    await console.api('POST', 'definitions', { queues: [{ vhost: '/', name, durable: true, arguments: {} }] })
    await tour.publish(name, [`in [${name}]`])
    await tour.open(['queues', '/', name], 'tab=messages')
    await page
      .getByRole('row')
      .filter({ hasText: `in [${name}]` })
      .getByRole('link')
      .click()
    await form.locator('pre', { hasText: `in [${name}]` }).waitFor()
  })

  test('a long queue name hides no column at 1440 px, and stays on one line at 1680 px', async () => {
    const name = 'billing.invoices.europe.retry.dead-letter'
    await tour.declare(name, { 'x-max-length': 9, 'x-message-ttl': 9, 'x-dead-letter-exchange': '' })
    await tour.open(['queues'])
    const { page } = tour
    const link = page.getByRole('link', { name })
    await link.waitFor()
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
    const usual = page.viewportSize()
    await page.setViewportSize({ ...usual, width: 1680 })
    const box = await link.boundingBox()
    await page.setViewportSize(usual)
    expect(box?.height).toBeLessThan(25)
  })

  test('restoring and renaming are only offered with the permissions that the API requires', async () => {
    const { page, form, console } = tour
    const definition = { 'max-length': 0, 'retain-dropped': 3_600_000 }
    await console.api('PUT', 'policies/%2F/tight', { pattern: '^tight$', definition })
    await tour.declare('tight')
    await tour.publish('tight', ['dropped'])
    await tour.holds('amq.dropped.tight', ['dropped'])
    const openWith = async (write: string, query: string): Promise<void> => {
      await console.api('PUT', 'permissions/%2F/guest', { configure: '.*', write, read: '.*' })
      await page.goto('about:blank')
      await tour.open(['queues', '/', 'tight'], query)
      await page.waitForLoadState('networkidle')
    }
    await openWith('^tight$', 'tab=dropped')
    await page.getByRole('link', { name: 'Move messages' }).waitFor()
    expect(await page.getByRole('link', { name: 'Restore messages' }).count()).toBe(0)
    await openWith('^(tight|amq\\.default)$', 'tab=dropped')
    await page.getByRole('link', { name: 'Restore messages' }).waitFor()
    await openWith('', 'form=change')
    await form.getByLabel('Type').waitFor()
    expect(await form.getByLabel('Name', { exact: true }).count()).toBe(0)
  })
})
