/** Tests whether a user has a permission, and shows the pattern that decides it. */
import type { PermissionAnswer } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { VhostField } from '../../../parts/form/vhost-choice.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { usePreview } from '../../../state/preview.ts'
import { answerText } from './permission-answer.ts'

const ACTIONS = [
  ['write', 'Write'],
  ['read', 'Read'],
  ['configure', 'Configure'],
] as const

export function PermissionCheck({
  user,
  vhost: first,
}: {
  readonly user: string
  readonly vhost: string
}): JSX.Element {
  const [vhost, setVhost] = useState(first)
  const [action, setAction] = useState<(typeof ACTIONS)[number][0]>('write')
  const [object, setObject] = useState('')
  const [key, setKey] = useState('')
  const body = { user, vhost, action, object, ...(key === '' ? {} : { routing_key: key }) }
  const answer = usePreview<PermissionAnswer>(object === '' ? undefined : 'api/permission-check', body).value
  return (
    <>
      <div class="search">
        <VhostField vhost={vhost} onChange={setVhost} />
        <ChoiceField label="Permission" value={action} values={ACTIONS} onChange={setAction} />
        <TextField label="Queue or exchange" value={object} onChange={setObject} placeholder="orders" />
        <TextField label="Routing key" value={key} onChange={setKey} placeholder="any" />
      </div>
      <div aria-live="polite">
        {answer === undefined ? null : <Notice tone={answer.allowed ? 'good' : 'fair'} title={answerText(answer)} />}
      </div>
    </>
  )
}
