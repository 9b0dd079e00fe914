/** Replaces the Erlang cookie on all nodes while they run. */
import { actionErrorText, type CookieStep, runOnNode, takeCookieStep } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const COOKIE_COMMANDS: ControlCommandTable = {
  rotate_cookie: { needs: 'running', takesNoArguments: true, run: rotateCookie },
}

/**
 * First all nodes accept both cookies, then all use the new one, and then all drop the old one. The nodes can
 * authenticate each other wherever the rotation is interrupted.
 */
async function rotateCookie({ node, app, log }: AppContext): Promise<ControlReply> {
  const members = [...app.metadata.members()]
  const away = members.filter(({ running }) => !running).map(({ name }) => name)
  if (away.length > 0) {
    return refused(
      `${away.join(', ')} would not receive the new cookie. Start it, or remove it with forget_cluster_node`,
    )
  }
  const sealed = node.cookie.invent()
  const tell = async (step: CookieStep): Promise<string | undefined> => {
    const problems = await Promise.all(
      members.map(async ({ id, name }) => {
        const taken = await runOnNode({ node, app }, takeCookieStep, id, { step, sealed })
        if (!taken.ok) return actionErrorText(taken.error)
        return taken.value === null ? undefined : `${name}: ${taken.value}`
      }),
    )
    return problems.find((problem) => problem !== undefined)
  }
  const refusal = await tell('expect')
  if (refusal !== undefined) {
    await tell('giveUp')
    return refused(`Nothing was changed: ${refusal}`)
  }
  const left = (await tell('use')) ?? (await tell('settle'))
  if (left !== undefined) {
    return refused(`Both cookies are accepted until the rotation is repeated: ${left}`)
  }
  log.info('Erlang cookie rotated', { nodes: members.length })
  return DONE
}
