// A node dies while its queues are open in consoles served by it and by another node.

import { chromiumPath, signIn, visit } from '@warren/testkit/browser'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  let console: ConsoleCluster
  beforeAll(async () => {
    console = await startConsole(3)
  })
  afterAll(() => console?.cluster.close())

  test('a node failure appears on the open page, marks its queues, and keeps unsaved input', async () => {
    const [first = '', second = ''] = console.bases
    const lost = console.cluster.node(2).name
    await console.api('PUT', 'queues/%2F/on-two', { durable: true, node: lost })
    await console.api('PUT', 'queues/%2F/on-one', { durable: true, node: console.cluster.node(1).name })
    const [through, direct] = await Promise.all([visit(first), visit(second)])
    try {
      await signIn(through.page, first, { hash: '#/queues?form=add' })
      await through.page.getByRole('link', { name: 'on-two' }).waitFor()
      await through.page.getByRole('textbox', { name: 'Name' }).fill('half-typed')
      await signIn(direct.page, second, { hash: '#/queues' })
      await direct.page.getByRole('link', { name: 'on-two' }).waitFor()
      const single = await direct.page.context().newPage()
      await single.goto(`${second}#/queues/%2F/on-one`)
      await single.locator('.stats').waitFor()
      const opacity = async () =>
        Number(await single.evaluate(`getComputedStyle(document.querySelector('.stats')).opacity`))
      expect(await opacity()).toBe(1)

      await console.cluster.node(2).kill()

      await through.page
        .getByRole('row', { name: /on-two/ })
        .getByText('down')
        .waitFor()
      expect(await through.page.getByRole('textbox', { name: 'Name' }).inputValue()).toBe('half-typed')
      await direct.page.getByText('The node is not responding.').waitFor()
      await direct.page.locator('.stale').getByRole('link', { name: 'on-two' }).waitFor()
      await single.getByText('The node is not responding.').waitFor()
      expect(await opacity()).toBeLessThan(1)
      // Unknown figures are not shown as zero. The first is the last known size, if the queue was measured.
      expect(
        await through.page
          .getByRole('row', { name: /on-two/ })
          .locator('.number')
          .allTextContents(),
      ).toEqual([expect.stringMatching(/^(?:–|\(0\))$/), ...Array(5).fill('–')])

      await through.page.goto(`${first}#/queues/%2F/on-two`)
      await through.page.getByText(`Unavailable because ${lost} is down`).waitFor()
      await through.page.goto(`${first}#/cluster`)
      await through.page.getByText('2 of 3 disc nodes running').waitFor()

      console.cluster.node(2).start()
      await console.cluster.node(2).ready()
      await through.page.getByText('3 of 3 disc nodes running').waitFor()
    } finally {
      await Promise.all([through.close(), direct.close()])
    }
  })

  test('an unsynchronised mirror is synchronised on request', async () => {
    const [base = ''] = console.bases
    const message = { routing_key: 'late', properties: {}, payload: 'x', payload_encoding: 'string' }
    await console.api('PUT', 'queues/%2F/late', { durable: true })
    await console.api('POST', 'exchanges/%2F/amq.default/publish', message)
    const definition = { 'ha-mode': 'all', 'ha-sync-mode': 'manual' }
    await console.api('PUT', 'policies/%2F/late', { pattern: '^late$', definition })
    const { page, close } = await visit(base)
    try {
      await signIn(page, base, { hash: '#/queues/%2F/late' })
      await page.getByRole('button', { name: 'Synchronise' }).click()
      await page.getByText('in sync').nth(1).waitFor()
      await page.getByRole('button', { name: 'Synchronise' }).waitFor({ state: 'hidden' })
    } finally {
      await close()
    }
  })

  test('a session that has ended is renewed on the same page', async () => {
    const [base = ''] = console.bases
    const { page, close } = await visit(base)
    try {
      await signIn(page, base, { hash: '#/queues?form=add' })
      await page.getByRole('textbox', { name: 'Name' }).fill('half-typed')
      await page.context().clearCookies()
      await page.getByText('Your session has expired.').waitFor()
      await page.getByLabel('Username').fill('guest')
      await page.getByLabel('Password').fill('guest')
      await page.getByRole('button', { name: 'Sign in' }).click()
      await page.getByText('Your session has expired.').waitFor({ state: 'hidden' })
      expect(await page.getByRole('textbox', { name: 'Name' }).inputValue()).toBe('half-typed')
    } finally {
      await close()
    }
  })
})
