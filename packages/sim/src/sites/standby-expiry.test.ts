/** A queue with a lossless expiry, while the standby site follows the metadata but stores no message. */
import { expect, test } from 'vitest'
import { Scenario, WAIT_MS } from '../../test-support/site-scenario.ts'

const TO_DEAD = {
  'x-expires-strategy': 'dead-letter',
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': 'dead',
}

test.each(['is promoted', 'catches up first'])(
  'no message is lost if the standby site %s (EXPIRY-6)',
  async (course) => {
    const scenario = await Scenario.withSites(1)
    const { cluster } = scenario
    const [[east], [west]] = [scenario.east, scenario.west]
    await scenario.declare(east, 'dead')
    await scenario.declare(east, 'q', { ...TO_DEAD, 'x-expires': 4_000 })
    await scenario.publish(east, 'q', ['one'])
    await cluster.pass(2_000)

    let hasDiskAlarm = true
    west.application.directory.standby.replicas.capacity.resources = () => ({
      hasDiskAlarm,
      hasMemoryAlarm: false,
      spareDiskBytes: hasDiskAlarm ? 0 : 2 ** 40,
    })
    await cluster.pass(12_000)
    expect(
      Array.from(east.application.directory.localQueues(), ({ record }) => record.name),
      'open queues',
    ).not.toContain('q')
    const expires = () => cluster.poll('the queue expires', WAIT_MS, () => west.metadata.queue('/', 'q') === undefined)
    hasDiskAlarm = false
    if (course === 'catches up first') await expires()
    east.crash()
    await scenario.promote([west])
    await cluster.pass(6_000)

    expect(new Set(await scenario.consume(west, 'dead'))).toEqual(new Set(['one']))
  },
)
