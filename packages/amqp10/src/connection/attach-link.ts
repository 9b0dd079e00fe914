/** Connects a new link to the node that its terminus names. */
import { LinkError } from '../frames/errors.ts'
import { Code, codeOf } from '../frames/performatives.ts'
import { SettleMode } from '../links/attach.ts'
import { type Link, MANAGEMENT_ADDRESS } from '../links/link.ts'
import type { ManagementLinks } from '../management/management-links.ts'
import { checkAddressFormat } from '../nodes/addresses.ts'
import { attachCoordinator } from '../nodes/coordinator.ts'
import { attachPublisher } from '../nodes/publish-target.ts'
import { attachSource } from '../nodes/sources.ts'
import { attachWithoutSource } from '../nodes/subscriptions.ts'

export function attachLink(link: Link, management: ManagementLinks): void {
  const { terminus, isFromReceiver, isSettledSecond, senderSettleMode, isResumed, source, target } = link.attach
  link.host.onRefusal = link.refused
  try {
    // The mode has no effect on a link whose deliveries are settled when they are sent.
    if (isSettledSecond && senderSettleMode !== SettleMode.settled)
      throw new LinkError('not-implemented', 'the receiver settle mode second is not supported')
    if (isResumed) throw new LinkError('not-implemented', 'links cannot be resumed')
    const address = terminus?.address ?? ''
    if (address !== '' && address !== MANAGEMENT_ADDRESS)
      checkAddressFormat(address, link.host.connection.broker.services.config)
    if (address === MANAGEMENT_ADDRESS) management.attach(link)
    else if (terminus !== undefined) (isFromReceiver ? attachSource : attachPublisher)(link, terminus)
    else if (isFromReceiver && source === undefined) attachWithoutSource(link)
    else if (!isFromReceiver && codeOf(target) === Code.coordinator) attachCoordinator(link)
    else throw new LinkError('invalid-field', `the link has no valid ${isFromReceiver ? 'source' : 'target'}`)
  } catch (thrown) {
    if (!(thrown instanceof LinkError)) throw thrown
    link.fail(thrown)
  }
}
