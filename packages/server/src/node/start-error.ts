/** The errors of a failed start: a text for the operator, and an exit code. */
import type { StartRefusal } from '@warren/operations'

export const EXIT_CONFIG = 78
export const EXIT_UNAVAILABLE = 69

export class StartError extends Error {
  override readonly name = 'StartError'
  readonly exitCode: number

  constructor(text: string, exitCode: number) {
    super(text)
    this.exitCode = exitCode
  }
}

/** `self`: the name of the node that was refused. */
export function startRefusalText(refusal: StartRefusal, self: string): string {
  switch (refusal.kind) {
    case 'bootFailed':
    case 'diverged':
      return refusal.text
    case 'stopped':
      return 'the start was stopped'
    case 'inconsistentCluster':
      return `BOOT FAILED {error,{inconsistent_cluster,"Node ${self} thinks it's clustered with node ${refusal.remote}, but ${refusal.remote} disagrees"}}: this node was forgotten, or ${refusal.remote} was reset. Its data directory can have messages that no other node has. Move the directory aside to start as a new node, then join again.`
    case 'nameTaken': {
      const { thinks, clusteredWith } = refusal
      const advice =
        refusal.advice ??
        `Its cluster still has a member of its name. Run forget_cluster_node ${clusteredWith} on ${thinks}, then start it again.`
      return `BOOT FAILED {error,{inconsistent_cluster,"Node ${thinks} thinks it's clustered with node ${clusteredWith}, but ${clusteredWith} disagrees"}}: this node has no data. ${advice}`
    }
    case 'noDiscNodeReachable':
      return `a ram node needs a disc node to start, and none of ${refusal.tried.join(', ')} answered`
  }
}
