/** Faults that prove that the rules of shapes and causes can fail. None of them loses a confirmed message of a queue. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const RESEND_BUFFER = 'broker/src/queues/remote/resend/resend-buffer.ts'
const BEFORE_BUFFERING = '    // The queue of the clean sessions is never dormant.\n'

function inFile(
  file: string,
  patches: Parameters<typeof faultsIn>[3],
  test = 'packages/sim/src/rules/shapes.test.ts',
): readonly PlantedFault[] {
  return faultsIn('workloads/shapes', `packages/${file}`, test, patches)
}

/** The patch with which full resend buffers end a publish by `action`, instead of making its client wait. */
function whenFull(action: string, rule: string): readonly [string, string, string] {
  return [BEFORE_BUFFERING, `    if (this.#resendBuffers.isFullFor(this.#vhostPart)) return ${action}\n`, rule]
}

function failWith(cause: string): string {
  return `failPart(this.#resendBuffers.refusals, tracker, seqNo, this.#failure('${cause}'))`
}

export const SHAPE_RULE_FAULTS: readonly PlantedFault[] = [
  ...inFile(RESEND_BUFFER, {
    'blames-a-limit-that-is-not-set': whenFull(failWith('maxLength'), 'SIM-CAUSE-1'),
    'blames-a-healthy-leader': whenFull(failWith('leaderUnreachable'), 'SIM-CAUSE-2'),
    'defends-against-ordinary-clients': whenFull(failWith('memoryLimit'), 'SIM-CAUSE-3'),
  }),
  ...inFile(
    RESEND_BUFFER,
    { 'drops-without-a-cause': whenFull('tracker?.partDone(seqNo)', 'SIM-SHAPE-2') },
    'test/sim/shapes.test.ts',
  ),
  ...inFile('broker/src/queues/leader/local-publisher.ts', {
    'nacks-in-a-disk-pause': [" && this.#metadata.ownDisk.diskStall === 'hang'", '', 'SIM-SHAPE-1'],
  }),
  ...inFile('mqtt-state/src/delivery/retained-snapshots.ts', {
    'skips-the-retained-backlog': [
      'const copy = this.#byFilter.size === 0 ? undefined : liveCopyOf(message, terms, origin)',
      'const copy = liveCopyOf(message, terms, origin)\n    if (copy?.index !== undefined) return true',
      'SIM-SHAPE-2',
    ],
  }),
]
