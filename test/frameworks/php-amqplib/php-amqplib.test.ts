import { until } from '@warren/testkit/nodes'
import { expect, test } from 'vitest'
import { isInstalled, type Place, places } from '../places.ts'
import { Program } from '../program.ts'

const inPlaces = test.runIf(isInstalled('php-amqplib')).each(places('php-amqplib'))

inPlaces("Laravel's jobs, delayed, released and failed, $name", async (place: Place) => {
  await place.prepare()
  const program = new Program(['php', 'laravel.php', place.server, place.client], { cwd: import.meta.dirname })
  expect(await program.ended()).toEqual([
    'there before: false',
    'in one second: attempt 1, not too early true',
    'in two seconds: attempt 1, not too early true',
    'now: attempt 2, not too early true',
    'failed for good: in two seconds [["jobs","rejected",1],["jobs.delay.2000","expired",1]]',
  ])
  // Twice their delay without use, and the delay queues are gone.
  await until(
    'only the queues that stay are left',
    async () => (await place.queueNames()).join() === 'jobs,jobs.failed',
  )
})
