/** Spreads an ordered backlog over several consumers by key, and joins it again. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { closeForm, FormLink, openForm, Panel } from '../../../parts/form/panel.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Queue } from '../../../state/api-types.ts'
import { useLive } from '../../../state/live.ts'
import { ctlWords } from '../../../text/shell.ts'

const KEYS = [
  ['header', 'Header value'],
  ['routing-key', 'Routing key'],
] as const

/** The “Spread” or “Join” button with its form. Renders nothing if the queue supports neither. */
export function Spreading({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, arguments: table = {} } = queue
  const hasGroups = 'x-message-group-key' in table
  const known = useLive<{ readonly spread: boolean }>(hasGroups ? apiPath('queues', vhost, name, 'spread') : undefined)
  if (hasGroups ? known.value?.spread !== true : 'x-max-priority' in table) return null
  return hasGroups ? (
    <>
      <FormLink form="join">Join</FormLink>
      {openForm() === 'join' ? <JoinForm queue={queue} /> : null}
    </>
  ) : (
    <>
      <FormLink form="spread">Spread</FormLink>
      {openForm() === 'spread' ? <SpreadForm queue={queue} /> : null}
    </>
  )
}

function SpreadForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  const [key, setKey] = useState<(typeof KEYS)[number][0]>('header')
  const [header, setHeader] = useState('')
  const by = key === 'header' ? `header:${header}` : key
  return (
    <Panel title={`Spread ${name}`}>
      <Form
        action="Spread queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'spread'), body: { by } }}
        ctl={ctlWords('spread_queue', [name], { vhost, by })}
        onDone={closeForm}
      >
        <p class="quiet">
          Shares an ordered backlog between consumers. Messages with the same key go to one consumer at a time, and no
          messages are moved. Start more consumers afterwards.
        </p>
        <ChoiceField label="Preserve order by" value={key} values={KEYS} onChange={setKey} />
        {key === 'header' ? (
          <TextField
            label="Header"
            help="Messages without this header go to any consumer."
            value={header}
            onChange={setHeader}
            isRequired
          />
        ) : null}
      </Form>
    </Panel>
  )
}

function JoinForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  return (
    <Panel title={`Join ${name}`}>
      <Form
        action="Join queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'join') }}
        ctl={ctlWords('unspread_queue', [name], { vhost })}
        onDone={closeForm}
      >
        <p class="quiet">
          Restores a single order, and the single active consumer if the queue had one. Deliveries pause until all
          unacknowledged messages are settled.
        </p>
      </Form>
    </Panel>
  )
}
