/** Selects the target node. */
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_USAGE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'

/**
 * Without `-n`, selects the default node if it is running, or else the only local node. Returns the exit code if there
 * are several. A name without a host selects the only local node with that name.
 */
export async function withNode(invocation: Invocation, run: CtlRun): Promise<Invocation | number> {
  const { spec, node, givenNode = '' } = invocation
  // A command that works on a stopped node must not be redirected to another node that is running.
  const isOffline = invocation.options['offline'] === true && spec.isPlugin === true
  if (/@./.test(givenNode) || spec.whileDown !== undefined || spec.name === 'wait' || isOffline) return invocation
  const head = givenNode === '' ? '' : `${givenNode.replace('@', '')}@`
  const names = (await run.localNodes()).filter((name) => name.startsWith(head))
  const [only] = names
  if (only === undefined || names.includes(node)) return invocation
  if (names.length === 1) return { ...invocation, node: only, target: only }
  if (head !== '') return invocation
  const list = names.map((name) => `  ctl -n ${name} ${spec.name}\n`).join('')
  run.output.writeError(`Error: ${names.length} nodes are running on this machine. Select one with -n:\n${list}`)
  return EXIT_USAGE
}
