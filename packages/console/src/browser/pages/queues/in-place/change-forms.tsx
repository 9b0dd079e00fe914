/** Forms that change an existing queue: its name, type or arguments, its retry delays, and spreading by key. */

import type { Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../../parts/form/argument-editor.tsx'
import { rowsOf } from '../../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel } from '../../../parts/form/form.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { go } from '../../../state/address-bar.ts'
import { apiPath } from '../../../state/api.ts'
import { useLive } from '../../../state/live.ts'
import { hashOf } from '../../../text/address.ts'
import { counted } from '../../../text/amounts.ts'
import { ctlWords } from '../../../text/shell.ts'
import { QUEUE_ARGUMENTS, QUEUE_TYPES } from '../../policies/known-arguments.ts'
import { type Draft, queueChange } from './queue-change.ts'

/** Renaming needs the configure, write and read permissions on the old and the new name. */
export function ChangeForm({ queue, mayRename }: { readonly queue: Queue; readonly mayRename: boolean }): JSX.Element {
  const { vhost, name } = queue
  const [before] = useState(() => draftOf(queue))
  const [draft, setDraft] = useState(before)
  const set = (part: Partial<Draft>): void => setDraft((last) => ({ ...last, ...part }))
  const { body, ctl, problem } = queueChange(queue, { before, draft })
  return (
    <Panel title={`Edit ${name}`}>
      <Form
        action="Save queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'change'), body }}
        ctl={ctl}
        problem={problem}
        effectsDialog={{ title: `Change queue ${name}?`, vhost, typed: name, button: 'Save queue' }}
        onDone={() => go(hashOf(['queues', vhost, draft.name]))}
      >
        <p class="quiet">The queue keeps its messages, bindings and consumers. Clients do not need to reconnect.</p>
        {mayRename ? (
          <TextField
            label="Name"
            help="The old name remains as an alias. Policies match the new name, and you need all three permissions on it."
            value={draft.name}
            onChange={(text) => set({ name: text })}
            field="name"
            isTrimmed
            isRequired
          />
        ) : null}
        <ChoiceField<string>
          label="Type"
          apiKey="x-queue-type"
          value={draft.type}
          values={QUEUE_TYPES}
          onChange={(type) => set({ type })}
        />
        <ArgumentEditor
          legend="Arguments"
          known={QUEUE_ARGUMENTS}
          type={draft.type}
          rows={draft.rows}
          onChange={(rows) => set({ rows })}
        />
        <CheckField
          label="Forget former names and arguments"
          apiKey="forget"
          help="Clients that use a former name, or declare the queue with former arguments, will no longer reach it."
          value={draft.forgets}
          onChange={(forgets) => set({ forgets })}
        />
      </Form>
    </Panel>
  )
}

function draftOf({ name, type = 'classic', arguments: table }: Queue): Draft {
  const rows = rowsOf(table, QUEUE_ARGUMENTS, /^x-queue-type$/)
  return { name, type, rows, forgets: false }
}

/** Ends the retry delay of all delayed messages in a queue. */

export function RetryForm({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost, name, messages_delayed: delayed = 0 } = queue
  const [ended, setEnded] = useState<number | undefined>(undefined)
  return (
    <Panel title={`Retry delayed messages in ${name}`}>
      <Form
        action="Retry now"
        request={{ method: 'DELETE', path: apiPath('queues', vhost, name, 'pauses') }}
        ctl={ctlWords('end_retry_delays', [name], { vhost })}
        onDone={(answer) => setEnded((answer as { readonly messages: number }).messages)}
      >
        <p class="quiet">
          Delayed: {counted(delayed, 'message')}. All delayed messages become ready immediately. A message that fails
          again continues with its normal backoff.
        </p>
        <div aria-live="polite">
          {ended === undefined ? null : <Notice tone="good" title={`${counted(ended, 'message')} made ready.`} />}
        </div>
      </Form>
    </Panel>
  )
}

const KEYS = [
  ['header', 'Header value'],
  ['routing-key', 'Routing key'],
] as const

/** The button that spreads a queue or undoes that, with its form. Renders nothing if the queue supports neither. */
export function Spreading({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, arguments: table = {} } = queue
  const hasGroups = 'x-message-group-key' in table
  const known = useLive<{ readonly spread: boolean }>(hasGroups ? apiPath('queues', vhost, name, 'spread') : undefined)
  if (hasGroups ? known.value?.spread !== true : 'x-max-priority' in table) return null
  return hasGroups ? (
    <>
      <FormLink form="join">Undo spread</FormLink>
      {openForm() === 'join' ? <JoinForm queue={queue} /> : null}
    </>
  ) : (
    <>
      <FormLink form="spread">Spread over consumers</FormLink>
      {openForm() === 'spread' ? <SpreadForm queue={queue} /> : null}
    </>
  )
}

function SpreadForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  const [key, setKey] = useState<(typeof KEYS)[number][0]>('header')
  const [header, setHeader] = useState('')
  const by = key === 'header' ? `header:${header}` : key
  return (
    <Panel title={`Spread ${name} over consumers`}>
      <Form
        action="Spread queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'spread'), body: { by } }}
        ctl={ctlWords('spread_queue', [name], { vhost, by })}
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
            isTrimmed
            isRequired
          />
        ) : null}
      </Form>
    </Panel>
  )
}

function JoinForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  return (
    <Panel title={`Undo the spread of ${name}`}>
      <Form
        action="Restore single order"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'join') }}
        ctl={ctlWords('unspread_queue', [name], { vhost })}
      >
        <p class="quiet">
          Restores a single order, and the single active consumer if the queue had one. Deliveries pause until all
          unacknowledged messages are settled.
        </p>
      </Form>
    </Panel>
  )
}
