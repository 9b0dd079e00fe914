/** Moving, deleting, restoring or sending messages: which, where to, and what that comes to, before anything moves. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { CheckField, ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { Panel } from '../../../parts/form/panel.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { apiPath } from '../../../state/api.ts'
import { useKnownNames } from '../../../state/known-names.ts'
import { usePreview } from '../../../state/preview.ts'
import type { Queue } from '../../../state/shapes.ts'
import { hashOf } from '../../../text/address.ts'
import { counted, countText } from '../../../text/amounts.ts'
import { keeperOf } from '../../queues/kept/keeper.ts'
import { isSearch } from '../wanted.ts'
import { JobProgress } from './job-progress.tsx'
import { type MoveDraft, type MoveSource, moveOrder } from './move-order.ts'
import { type Forecast, type Job, lossText, skippedWords } from './move-text.ts'

interface MoveProps extends MoveSource {
  readonly queue: Queue
  /** They are dead letters, which mostly go back. */
  readonly isDead: boolean
  /** The job has ended: the queue holds something else. */
  readonly onEnded: () => void
}

const TARGETS = [
  ['queue', 'a queue'],
  ['exchange', 'an exchange, to be routed anew'],
  ['origin', 'the queue where each one died'],
] as const

const LEADS = {
  move: 'Each leaves this queue when its new place has confirmed it.',
  copy: 'Their new place gets a copy of each.',
  delete: 'They are gone for good. Those that consumers hold stay with them.',
  restore:
    'They come to the end of the queue. Raise its limit first: one that is still full drops its oldest for them.',
  send: 'They take the bindings of the exchange now, whatever time they were waiting for.',
} as const

export function MoveForm(props: MoveProps): JSX.Element {
  const { queue, purpose, selected, wanted, isDead, onEnded } = props
  const [draft, setDraft] = useState<MoveDraft>({
    which: selected.length > 0 ? 'selected' : isSearch(wanted) ? 'found' : 'all',
    first: '100',
    target: isDead ? 'origin' : 'queue',
    place: '',
    key: '',
    rate: '',
    isCopy: false,
  })
  const set = (part: Partial<MoveDraft>): void => setDraft((last) => ({ ...last, ...part }))
  const [job, setJob] = useState<Job | undefined>(undefined)
  const { parts, body, ctl, problem } = moveOrder(props, draft)
  const path = apiPath(...parts)
  const forecast = usePreview<Forecast>(problem === undefined && job === undefined ? path : undefined, {
    ...body,
    dry_run: true,
  })
  const action = `${draft.isCopy ? 'Copy' : purpose.verb} messages${purpose.kind === 'send' ? ' now' : ''}`
  // Beside a queue's own messages, those that are kept for it must not be taken for them.
  const kept = keeperOf(queue.name)?.kind
  const title = `${purpose.verb} ${kept === 'dropped' || kept === 'delayed' ? `${kept} ` : ''}messages of ${purpose.owner}`
  if (job !== undefined)
    return (
      <Panel title={title}>
        <JobProgress first={job} onEnded={onEnded} />
      </Panel>
    )
  const isLoss = purpose.kind === 'delete'
  // The question counts what goes, so it waits for the count of what is chosen now.
  const counting = isLoss && !forecast.isFresh ? 'They are still being counted.' : undefined
  const lines = forecast.value === undefined ? [] : [lossText(forecast.value)]
  const question = { title: `${title}?`, vhost: queue.vhost, lines, typed: purpose.owner, button: action }
  return (
    <Panel title={title}>
      <Form
        action={action}
        ctl={ctl}
        request={{ method: 'POST', path, body }}
        problem={problem ?? counting}
        question={isLoss ? question : undefined}
        onDone={(answer) => setJob(answer as Job)}
      >
        <p class="quiet">{LEADS[draft.isCopy ? 'copy' : purpose.kind]}</p>
        <ChoiceField
          label="Which"
          value={draft.which}
          values={choicesOf(props, draft)}
          onChange={(which) => set({ which })}
        />
        {draft.which === 'first' ? (
          <TextField label="How many" value={draft.first} onChange={(first) => set({ first })} />
        ) : null}
        {purpose.kind === 'move' ? <TargetFields vhost={queue.vhost} draft={draft} set={set} /> : null}
        <TextField
          label="At most so many a second"
          value={draft.rate}
          onChange={(rate) => set({ rate })}
          placeholder="no limit"
        />
        <Outlook vhost={queue.vhost} forecast={forecast.value} problem={forecast.error?.message} />
      </Form>
    </Panel>
  )
}

/** What is chosen stays among them, also when the selection or the search is cleared meanwhile. */
function choicesOf({ queue, selected, wanted }: MoveProps, { which }: MoveDraft) {
  const picked = `the ${counted(selected.length, 'message')} that ${selected.length === 1 ? 'is' : 'are'} selected`
  // A move knows no beginning but that of the queue.
  const found = wanted.from === '' ? 'all that the search finds' : 'all that match, whatever “From” says'
  return [
    ...(selected.length > 0 || which === 'selected' ? [['selected', picked] as const] : []),
    ...(isSearch(wanted) || which === 'found' ? [['found', found] as const] : []),
    [
      'first',
      wanted.order === 'desc' || wanted.from !== '' ? 'the first ones of the queue' : 'the first ones',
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
      <ChoiceField label="To" value={target} values={TARGETS} onChange={(chosen) => set({ target: chosen })} />
      {target === 'origin' ? null : (
        <TextField label="Its name" value={place} onChange={(text) => set({ place: text })} known={known} isRequired />
      )}
      {target === 'exchange' ? (
        <TextField
          label="With the key"
          value={key}
          onChange={(text) => set({ key: text })}
          placeholder="each its own"
        />
      ) : null}
      <CheckField label="They stay here, too" value={isCopy} onChange={(isOn) => set({ isCopy: isOn })} />
    </>
  )
}

type OutlookProps = {
  readonly vhost: string
  readonly forecast: Forecast | undefined
  readonly problem: string | undefined
}

function Outlook({ vhost, forecast, problem }: OutlookProps): JSX.Element | null {
  if (problem !== undefined) return <Notice tone="fair" title={problem} />
  if (forecast === undefined) return null
  if (forecast.deleted !== undefined) return <Notice tone="fair" title={`${lossText(forecast)}.`} />
  const { targets, scanned, end } = forecast
  return (
    <section class="preview" aria-label="What will move" aria-live="polite">
      <h3>{targets.length === 0 ? 'Nothing will move.' : 'What will move'}</h3>
      <ul>
        {targets.map(({ queue, messages }) => (
          <li key={queue}>
            <b>{countText(messages)}</b> to <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />
          </li>
        ))}
        {skippedWords(forecast).map((word) => (
          <li key={word} class="effect">
            <Name text={word} />
          </li>
        ))}
      </ul>
      {end ? null : <p class="quiet">Of the first {countText(scanned)}; there are more.</p>}
    </section>
  )
}
