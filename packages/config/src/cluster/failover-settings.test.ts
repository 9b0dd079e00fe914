import { expect, test } from 'vitest'
import { config } from '../../test-support/config-fixture.ts'

const notices = (file) => config(file).notices.filter((notice) => notice.includes('failover_timeout'))

test('--check names failover_timeout to an operator who has raised net_ticktime', () => {
  expect(notices('net_ticktime = 60')).toEqual([expect.stringContaining('set failover_timeout = 60')])
})

test.each(['', 'net_ticktime = 2', 'net_ticktime = 60\nfailover_timeout = 5'])('%j needs no notice', (file) => {
  expect(notices(file)).toEqual([])
})
