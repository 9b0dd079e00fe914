// Rates: what is shown before there is one, and of whom there is one.
import { type ConfirmChannel, connect } from 'amqplib'
import type { Locator } from 'playwright-core'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { chromiumPath } from '../../scripts/console/chromium.ts'
import { until } from '../support/process-cluster.ts'
import { ConsoleTour } from './support/console-tour.ts'

const NOT_YET = 'Not known yet: a rate takes two looks, 5 s apart.'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)
  beforeAll(async () => {
    // What the first look has brought stays on the screen, however slow the machine is.
    await tour.page.locator('.bar summary').click()
    await tour.page.getByLabel('Look again').selectOption('off')
    await tour.page.locator('.bar summary').click()
    await tour.open(['policies'])
  })

  /** Of a client that nobody has looked at yet, on the node that the browser is not on. */
  async function channelOf(name: string): Promise<ConfirmChannel> {
    const client = await connect(tour.console.cluster.node(1).uri, { clientProperties: { connection_name: name } })
    onTestFinished(async () => {
      await tour.open(['policies']) // Else it asks for what is gone.
      await client.close()
    })
    return client.createConfirmChannel()
  }

  /** Loads the page again until it has `wanted`, once `anchor` is there. */
  function lookUntil(anchor: Locator, wanted: Locator): Promise<void> {
    return until(
      `the page has ${String(wanted)}`,
      async () => {
        await tour.page.reload()
        await anchor.waitFor()
        return (await wanted.count()) > 0
      },
      60_000,
    )
  }

  test.each(['exchanges', 'channels', 'connections', 'applications'])(
    'the list of %s has a dash with the reason for a rate, until the node has looked twice',
    async (list) => {
      const name = `new-${list}`
      const channel = await channelOf(name)
      await channel.assertExchange(name, 'fanout')
      channel.publish(name, '', Buffer.from('x'))
      await channel.waitForConfirms()
      await tour.open([list], list === 'channels' ? '' : `name=${name}`)
      await tour.page.getByRole('heading', { level: 1, name: list }).waitFor()
      const row = tour.page.locator('tbody tr')
      await row.getByTitle(NOT_YET).first().getByText('–').waitFor()
      expect(await row.getByText(/\/s$/).count()).toBe(0)
      if (list === 'exchanges') await lookUntil(row, row.getByText('0/s'))
    },
  )
})
