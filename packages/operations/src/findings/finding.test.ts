import { expect, test } from 'vitest'
import { decodeFinding, encodeFinding } from './finding.ts'

test.each([
  ['queue_unavailable', 'not_served'],
  ['redelivery_loop', 'in_circles'],
  ['single_active_consumer', 'one_works'],
  ['slow_consumers', 'too_slow'],
  ['replicas_out_of_sync', 'lacks_replicas'],
  ['no_quorum', 'no_majority'],
  ['steady', 'steady'],
])('the finding %s keeps its released code %s', (type, code) => {
  expect([encodeFinding({ type }), decodeFinding({ code })]).toEqual([{ code }, { type }])
})
