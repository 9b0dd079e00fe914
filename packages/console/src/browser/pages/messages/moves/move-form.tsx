/** The form that moves, deletes, restores or sends messages, with a preview of the result. */
import type { Effects, JobFacts, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { CheckField, ChoiceField, TextField, useKnownNames } from '../../../parts/form/fields.tsx'
import { Form, Panel } from '../../../parts/form/form.tsx'
import { TextList } from '../../../parts/name.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { apiPath } from '../../../state/api.ts'
import { dryRunPath } from '../../../state/effects.ts'
import { usePermissions } from '../../../state/permissions.ts'
import { usePreview } from '../../../state/preview.ts'
import { counted, countText } from '../../../text/amounts.ts'
import { isSearch } from '../../../text/message-filter.ts'
import { parseStorageQueue } from '../../../text/storage-queue-name.ts'
import { JobProgress } from './jobs-page.tsx'
import { type MoveDraft, type MoveSource, moveOrder, type Purpose } from './move-order.ts'

interface MoveProps extends MoveSource {
  readonly queue: Queue
  /** Whether the messages were dead-lettered, which makes the original queue the default destination. */
  readonly isDead: boolean
  /** Grows whenever the user presses a button that opens this form, which may already be open. */
  readonly openCount: number
  /** Called when the job ends, to reload the message list. */
  readonly onEnded: () => void
}

const TARGETS = [
  ['queue', 'Queue'],
  ['exchange', 'Exchange'],
  ['origin', 'Original queue (redrive)'],
] as const

const LEADS = {
  move: 'Each message is removed from this queue once the destination has confirmed it.',
  copy: 'The messages are copied and also stay in this queue.',
  delete: 'The messages are deleted permanently. Unacknowledged messages are not affected.',
  restore: 'The messages are appended to the queue.',
  send: 'The messages are routed by the exchange now, regardless of their remaining delay.',
} as const

export function MoveForm(props: MoveProps): JSX.Element {
  const { queue, purpose, selected, wanted, isDead, openCount, onEnded } = props
  const offered = selected.length > 0 ? 'selected' : isSearch(wanted) ? 'found' : 'all'
  const [draft, setDraft] = useState<MoveDraft>({
    which: offered,
    first: '100',
    target: isDead ? 'origin' : 'queue',
    place: '',
    key: '',
    rate: '',
    isCopy: false,
  })
  const set = (part: Partial<MoveDraft>): void => setDraft((last) => ({ ...last, ...part }))
  const [job, setJob] = useState<JobFacts | undefined>(undefined)
  useLayoutEffect(() => {
    setJob(undefined)
    set({ which: offered })
  }, [openCount])
  // A selection narrows the choice at once. Clearing it never widens the choice again.
  useLayoutEffect(() => {
    if (selected.length > 0) set({ which: 'selected' })
  }, [selected.join()])
  const { parts, body, ctl, problem } = moveOrder(props, draft)
  const path = apiPath(...parts)
  const preview = usePreview<Effects>(problem === undefined && job === undefined ? dryRunPath(path) : undefined, body)
  const action = `${draft.isCopy ? 'Copy' : purpose.verb} messages${purpose.kind === 'send' ? ' now' : ''}`
  // The title distinguishes dropped and delayed messages from the queue's own messages.
  const storageKind = parseStorageQueue(queue.name)?.kind
  const title = `${purpose.verb} ${storageKind === 'dropped' || storageKind === 'delayed' ? `${storageKind} ` : ''}messages of ${purpose.owner}`
  if (job !== undefined)
    return (
      <Panel title={title}>
        <JobProgress first={job} onEnded={onEnded} />
      </Panel>
    )
  return (
    <Panel title={title}>
      <Form
        action={action}
        ctl={ctl}
        request={{ method: 'POST', path, body }}
        problem={problem}
        effectsDialog={{ title: `${title}?`, vhost: queue.vhost, typed: purpose.owner, button: action }}
        onDone={(answer) => setJob(answer as JobFacts)}
      >
        <p class="quiet">{LEADS[draft.isCopy ? 'copy' : purpose.kind]}</p>
        <ChoiceField
          label="Messages"
          value={draft.which}
          values={choicesOf(props, draft)}
          onChange={(which) => set({ which })}
        />
        {draft.which === 'first' ? (
          <TextField label="Count" value={draft.first} onChange={(first) => set({ first })} />
        ) : null}
        {purpose.kind === 'move' ? <TargetFields vhost={queue.vhost} draft={draft} set={set} /> : null}
        <TextField
          label="Rate limit"
          apiKey="rate"
          value={draft.rate}
          onChange={(rate) => set({ rate })}
          placeholder="messages per second"
        />
        <MovePreview effects={preview.value} problem={preview.error?.message} />
      </Form>
    </Panel>
  )
}

/** The current choice remains available even if the selection or search is cleared. */
function choicesOf({ queue, selected, wanted }: MoveProps, { which }: MoveDraft) {
  const picked = counted(selected.length, 'selected message')
  // A move always starts at the head of the queue.
  const found = wanted.from === '' ? 'all search results' : 'all matches, ignoring “From”'
  return [
    ...(selected.length > 0 || which === 'selected' ? [['selected', picked] as const] : []),
    ...(isSearch(wanted) || which === 'found' ? [['found', found] as const] : []),
    [
      'first',
      wanted.order === 'desc' || wanted.from !== '' ? 'the first messages in the queue' : 'the first messages',
    ] as const,
    ['all', `all ${countText(queue.messages)}`] as const,
  ]
}

interface TargetProps {
  readonly vhost: string
  readonly draft: MoveDraft
  readonly set: (part: Partial<MoveDraft>) => void
}

function TargetFields({ vhost, draft, set }: TargetProps): JSX.Element {
  const { target, place, key, isCopy } = draft
  const known = useKnownNames(target === 'exchange' ? 'exchanges' : 'queues', vhost, target === 'origin' ? '' : place)
  return (
    <>
      <ChoiceField label="Destination" value={target} values={TARGETS} onChange={(chosen) => set({ target: chosen })} />
      {target === 'origin' ? null : (
        <TextField
          label="Destination name"
          value={place}
          onChange={(text) => set({ place: text })}
          known={known}
          isRequired
        />
      )}
      {target === 'exchange' ? (
        <TextField
          label="Routing key"
          apiKey="routing_key"
          value={key}
          onChange={(text) => set({ key: text })}
          placeholder="original routing key"
        />
      ) : null}
      <CheckField
        label="Copy instead of move"
        apiKey="copy"
        value={isCopy}
        onChange={(isOn) => set({ isCopy: isOn })}
      />
    </>
  )
}

function MovePreview({
  effects,
  problem,
}: {
  readonly effects: Effects | undefined
  readonly problem: string | undefined
}): JSX.Element | null {
  if (problem !== undefined) return <Notice tone="fair" title={problem} />
  if (effects === undefined) return null
  return (
    <section class="preview" aria-label="Move preview" aria-live="polite">
      <h3>Preview</h3>
      <TextList lines={effects.summary} look="" />
    </section>
  )
}

/** The message operations that the queue's kind and the user's permissions allow. */
export function usePurposes({ vhost, name, type }: Queue): readonly Purpose[] {
  const storage = parseStorageQueue(name)
  const own = usePermissions('queues', vhost, name)
  const owners = usePermissions(storage?.kind === 'dropped' ? 'queues' : 'exchanges', vhost, storage?.owner)
  const owner = storage?.owner ?? name
  // Restoring publishes through the default exchange, so it needs write permission on that exchange too.
  const all: readonly (readonly [Purpose, boolean])[] = [
    [
      { kind: 'restore', verb: 'Restore', owner },
      storage?.kind === 'dropped' && owners.read && owners.write && owners.publish,
    ],
    [{ kind: 'send', verb: 'Send', owner }, storage?.kind === 'delayed' && own.read && owners.write],
    [{ kind: 'move', verb: 'Move', owner }, own.read],
    [{ kind: 'delete', verb: storage?.kind === 'delayed' ? 'Cancel' : 'Delete', owner }, own.read],
  ]
  // Single messages cannot be removed from a stream.
  return all.flatMap(([purpose, isAllowed]) => (isAllowed && type !== 'stream' ? [purpose] : []))
}
