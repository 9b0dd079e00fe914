/** Replaces the Erlang cookie on all nodes while they run. */
import { actionErrorText, type CookieStep, runOnNode, takeCookieStep } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const COOKIE_COMMANDS: ControlCommandTable = {
  rotate_cookie: { needs: 'running', arguments: 0, run: rotateCookie },
}

/**
 * First all nodes accept both cookies, then all use the new one, and then all drop the old one. The nodes can
 * authenticate each other wherever the rotation is interrupted.
 */
async function rotateCookie({ node, app, log }: AppContext): Promise<ControlReply> {
  const members = [...app.metadata.members()]
  const stopped = members.filter(({ running }) => !running).map(({ name }) => name)
  if (stopped.length > 0) {
    return refused(
      `${stopped.join(', ')} would not receive the new cookie. Start it, or remove it with forget_cluster_node`,
    )
  }
  const sealed = node.cookie.invent()
  const takeStep = async (step: CookieStep): Promise<string | undefined> => {
    const problems = await Promise.all(
      members.map(async ({ id, name }) => {
        const taken = await runOnNode({ node, app }, takeCookieStep, id, { step, sealed })
        if (!taken.ok) return actionErrorText(taken.error)
        return taken.value === null ? undefined : `${name}: ${taken.value}`
      }),
    )
    return problems.find((problem) => problem !== undefined)
  }
  const refusal = await takeStep('expect')
  if (refusal !== undefined) {
    await takeStep('giveUp')
    return refused(`Nothing was changed: ${refusal}`)
  }
  const left = (await takeStep('use')) ?? (await takeStep('settle'))
  if (left !== undefined) {
    return refused(`Both cookies are accepted until the rotation is repeated: ${left}`)
  }
  log.info('Erlang cookie rotated', { nodes: members.length })
  return DONE
}
