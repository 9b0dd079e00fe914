import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { CopiedNode } from './copied-node.ts'

const REFUSAL = { kind: 'duplicate', isCertain: true, text: 'the original runs' }

function open({ wasAccepted = false, answering = 'own', ...identity } = {}) {
  const files = new Map()
  const dependencies = {
    disk: { readFile: async (name) => files.get(name), replaceFile: async (name, bytes) => files.set(name, bytes) },
    log: SILENT_LOG,
    identity: { now: { id: 'c', contacts: [{}], ...identity } },
    process: 'own',
    clusterPort: 1,
    probe: (_target, _ms, done) => done({ kind: 'answered', peer: { name: 'rabbit@c', process: answering } }),
    wasAccepted: () => wasAccepted,
    exit: vi.fn(),
  }
  return { node: new CopiedNode(dependencies), dependencies, files }
}

test.each([false, true])(
  'DUPLICATE-4: a refused copy exits, and stays stopped (started alone: %s)',
  async (hasStarted) => {
    const { node, dependencies, files } = open()
    node.hasStarted = hasStarted
    node.refused(REFUSAL)
    await vi.waitFor(() => expect(dependencies.exit).toHaveBeenCalled())
    expect((await new CopiedNode(dependencies).check()).error.text).toContain(REFUSAL.text)

    files.delete('refused-copy')
    expect((await new CopiedNode(dependencies).check()).ok).toBe(true)
  },
)

test.each([
  ['DUPLICATE-5: it has served', { wasAccepted: true }, REFUSAL],
  ['it is standalone', { contacts: [] }, REFUSAL],
  ['the other process may have ended', {}, { ...REFUSAL, isCertain: false }],
])('a refused node keeps running if %s', (_, state, refusal) => {
  const { node, files } = open(state)
  node.hasStarted = true
  node.refused(refusal)
  expect(files.size).toBe(0)
})

test('DUPLICATE-6: a renamed member does not start while another process has its former address', async () => {
  const renamedFrom = 'rabbit@c'
  expect((await open({ renamedFrom, answering: 'other' }).node.check()).error.text).toContain('rabbit@c at c:1')
  expect((await open({ renamedFrom }).node.check()).ok, 'both names lead to this process').toBe(true)
  expect((await open({ renamedFrom, answering: 'other', contacts: [] }).node.check()).ok, 'standalone').toBe(true)
})
