import { expect, test, vi } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { ClientPause } from './client-pause.ts'

test.each([
  [false, 200],
  [true, 2000],
])('clients (unconfirmed publishes: %s) are disconnected after %i ms (QUIESCE-2)', (hasUnconfirmed, ms) => {
  const dependencies = scriptedDependencies({ switchover: { phase: 'paused' } })
  const clients = { stopInput() {}, hasUnconfirmed: () => hasUnconfirmed, close: vi.fn(), connectionCount: 0 }
  const pause = new ClientPause(clients, dependencies)
  pause.follow()
  dependencies.time.advance(ms - 1)
  expect(clients.close).not.toHaveBeenCalled()

  dependencies.time.advance(1)
  expect(clients.close).toHaveBeenCalled()
  expect(pause.isPaused, 'the node is not sealed yet').toBe(false)
})
