// What 0.7.0 changes on purpose.
import { changes, type IntendedDifference, intended } from '../intended-difference.ts'
import type { Script } from '../script.ts'

export const INTENDED_IN_0_7_0: readonly IntendedDifference[] = [
  intended(
    'A pause of one disk for up to 10 s only delays publishes',
    changes('wait', ['nacked', 'confirmed'], ({ wait }) => wait.kind === 'newQueue'),
    changes('wait', ['disconnected', 'complete'], ({ wait }) => wait.kind === 'deviceWithWill'),
    changes('answers', [/nacked|failed/, 'confirmed'], ({ batch }, script) => isOnPausedNode(batch.publisher, script)),
    changes('connection', [/^closed|^open after/, 'kept'], ({ client }, script) => isOnPausedNode(client, script)),
    changes('job', ['failed', 'completed'], ({ batch }, script) => isOnPausedNode(batch.publisher, script)),
  ),
  intended(
    'A persistent MQTT session keeps its backlog when it changes its filters',
    changes('wait', ['missing', 'complete'], ({ wait }) => wait.kind === 'filterChange'),
  ),
]

function isOnPausedNode({ node }: { readonly node: number }, { fault }: Script): boolean {
  return fault?.kind === 'diskPause' && fault.node === node
}
