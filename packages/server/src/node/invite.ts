/** Tells whoever reads the log of a cluster's first start how an administrator is made from elsewhere. */

import type { Config } from '@warren/config'
import { type Log, nodeHost } from '@warren/kernel'
import { INVITATION_PATH, Invitation, isFresh } from '@warren/management'
import type { ListenerSnapshot, NodeControl } from '@warren/operations'

type Wishes = Pick<Config, 'nodeName' | 'backends' | 'defaultPassword' | 'definitionsFile' | 'httpAnswers'>

const GUEST_PASSWORD = 'guest'

/** Undefined where the configuration has said who is administrator, or nobody could follow the link. */
export function invite(
  node: NodeControl,
  config: Wishes,
  { listeners, log }: { readonly listeners: readonly ListenerSnapshot[]; readonly log: Log },
): Invitation | undefined {
  const app = node.app()
  const port =
    listeners.find(({ protocol }) => protocol === 'https') ?? listeners.find(({ protocol }) => protocol === 'http')
  if (app === undefined || port === undefined || !isFresh(app, node.id)) return undefined
  if (config.backends !== undefined || config.defaultPassword !== GUEST_PASSWORD) return undefined
  if (config.definitionsFile !== undefined) return undefined
  const invitation = new Invitation(node.id)
  const everywhere = ['[::]', '::', '0.0.0.0']
  const host = everywhere.includes(port.interface) ? nodeHost(config.nodeName) : port.interface
  const shownHost = host.includes(':') ? `[${host}]` : host
  const path = `${config.httpAnswers.pathPrefix}${INVITATION_PATH}?key=${invitation.key}`
  log.info('guest may log in from this machine only; this link makes an administrator, once, within half an hour', {
    link: `${port.protocol}://${shownHost}:${port.port}${path}`,
  })
  return invitation
}
