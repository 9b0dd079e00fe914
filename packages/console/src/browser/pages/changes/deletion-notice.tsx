/** Says who deleted a queue whose page was opened, or why the broker did. */

import type { ChangeReport, ChangeRow, ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { lastDeletion } from './last-deletion.ts'

/** Shows nothing if the history has no deletion of the queue. */
export function DeletionNotice({ vhost, name }: ObjectName): JSX.Element | null {
  const query = { kind: 'queue', name, action: 'delete', outcome: 'ok', limit: '2' }
  const deletion = lastDeletion(useLive<ChangeReport>(withQuery(apiPath('changes', vhost), query)).value?.changes ?? [])
  if (deletion === undefined) return null
  return (
    <Notice tone="plain" title="This queue was deleted.">
      <p>
        <At ms={deletion.time} />: <Name text={deletionText(deletion)} />
      </p>
      <a href={hashOf(['changes'], { vhost, name })}>History of this queue</a>
    </Notice>
  )
}

function deletionText({ user, protocol, address, client, cause, cause_text: causeText, messages }: ChangeRow): string {
  const details = [protocol, address, client].filter((part) => part !== null).join(', ')
  const by = user === null ? undefined : `${user} (${details})`
  const requested = by === undefined ? 'Deleted by an unknown user.' : `Deleted by ${by}.`
  const automatic = `Deleted because ${causeText ?? cause}.${by === undefined ? '' : ` User: ${by}.`}`
  return `${cause === null ? requested : automatic}${messages === null ? '' : ` It had ${counted(messages, 'message')}.`}`
}
