// What 0.6.0 changes on purpose.
import { changes, type IntendedDifference, intended, isUnreachable, returns } from '../intended-difference.ts'
import type { Batch } from '../outcome.ts'
import type { Script, Wait } from '../script.ts'

export const INTENDED_IN_0_6_0: readonly IntendedDifference[] = [
  intended(
    'A closed connection whose input still waits counts towards no connection limit',
    changes('wait', ['refused', 'complete'], ({ wait }) => wait.kind === 'connectionLimit'),
  ),
  intended(
    'A `mandatory` publish that waits for an unreachable node is returned if the wait fails',
    changes(
      'wait',
      ['missing', 'complete'],
      ({ wait }, script) => wait.kind === 'mandatoryPublish' && losesNode(wait, script),
    ),
  ),
  intended(
    'An exclusive consumer that has left during a stall does not lock out its successor',
    changes(
      'wait',
      ['refused', 'complete'],
      ({ wait }, script) => wait.kind === 'consumerLeaves' && returns({ node: wait.queueNode }, script),
    ),
  ),
  intended(
    "An orderly close is answered only after the client's publishes, acknowledgements and requeues have reached their queues on other nodes",
    changes('job', ['completed', 'refused'], ({ batch }, script) => closesUntilPause(batch, script)),
  ),
]

/**
 * Whether a job on the partitioned node closes its first connection while its publishes wait for another node. The close is
 * answered when the partition is detected, so the job's next connection finds the node paused.
 */
function closesUntilPause({ publisher, phase }: Batch, script: Script): boolean {
  const isPartitioned = script.fault?.kind === 'partition' && isUnreachable(publisher, script)
  if (!isPartitioned || phase !== 'undetected' || publisher.mode !== 'unconfirmed') return false

  const reconnects = script.steps.some(
    (step) => step.kind === 'job' && step.client.name === publisher.name && step.rounds > 1,
  )
  return reconnects && script.queues.some(({ keys, node }) => keys.includes(publisher.key) && node !== publisher.node)
}

/** Whether the queue's node crashes, or is first unreachable, and then restarts or counts as gone. */
function losesNode({ queueNode: node }: Wait, script: Script): boolean {
  // A publish waits until the other nodes have noticed a crash.
  if (script.fault?.kind === 'crash') return script.fault.node === node
  return isUnreachable({ node }, script) && !returns({ node }, script)
}
