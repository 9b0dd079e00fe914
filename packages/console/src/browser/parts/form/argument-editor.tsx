/** Edits an argument table. Known keys have a label and help; custom keys take a type and a value. */

import type { JSX } from 'preact'
import { bytesText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { Options } from '../choice.tsx'
import { Icon } from '../icon.tsx'
import {
  type ArgumentKind,
  type ArgumentRow,
  argumentValue,
  isAcceptedBy,
  type KnownArgument,
} from './argument-values.ts'
import { FieldProblem, useFieldProblem } from './field-problems.tsx'

interface EditorProps {
  readonly legend: string
  readonly known: readonly KnownArgument[]
  /** The type of the object. Keys that it does not accept are not offered. */
  readonly type?: string
  readonly rows: readonly ArgumentRow[]
  readonly onChange: (rows: readonly ArgumentRow[]) => void
}

const OTHER = 'other'
const KINDS: readonly (readonly [ArgumentKind, string])[] = [
  ['text', 'string'],
  ['number', 'number'],
  ['yes', 'boolean'],
  ['list', 'list'],
  ['json', 'JSON'],
]

export function ArgumentEditor({ legend, known, type, rows, onChange }: EditorProps): JSX.Element {
  const add = (name: string): void => {
    const id = Math.max(0, ...rows.map((row) => row.id)) + 1
    const found = known.find((one) => one.name === name)
    const text = found?.kind === 'yes' ? 'true' : (found?.choices?.[0] ?? '')
    onChange([...rows, { id, name: found?.name ?? '', kind: found?.kind ?? 'text', text }])
  }
  const change = (row: ArgumentRow): void => onChange(rows.map((one) => (one.id === row.id ? row : one)))
  return (
    <fieldset class="argument-editor">
      <legend>{legend}</legend>
      {rows.map((row) => (
        <div key={row.id} class="argument">
          <Row row={row} known={known.find(({ name }) => name === row.name)} onChange={change} />
          <button
            type="button"
            class="plain"
            aria-label={`Remove ${row.name}`}
            onClick={() => onChange(rows.filter((one) => one !== row))}
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
      <select
        aria-label={`Add to ${legend}`}
        value=""
        onChange={({ currentTarget }) => {
          add(currentTarget.value)
          currentTarget.value = ''
        }}
      >
        <option value="">Add …</option>
        {known
          .filter((one) => type === undefined || isAcceptedBy(one, type))
          .filter(({ name }) => !rows.some((row) => row.name === name))
          .map(({ name, title }) => (
            <option key={name} value={name}>
              {title} ({name})
            </option>
          ))}
        <option value={OTHER}>Custom key</option>
      </select>
    </fieldset>
  )
}

type RowProps = {
  readonly row: ArgumentRow
  readonly known: KnownArgument | undefined
  readonly onChange: (row: ArgumentRow) => void
}

function Row({ row, known, onChange }: RowProps): JSX.Element {
  const problem = useFieldProblem(row.name)
  const isInvalid = problem !== undefined
  if (known !== undefined)
    return (
      <div class="field">
        <span>
          {known.title} <code class="api-key">{known.name}</code>
        </span>
        <Value label={known.title} row={row} choices={known.choices} isInvalid={isInvalid} onChange={onChange} />
        <FieldProblem text={problem} />
        <small class="quiet">
          {readAs(row)}
          {known.help}
        </small>
      </div>
    )
  return (
    <div class="other">
      <input
        aria-label="Key"
        placeholder="key"
        value={row.name}
        onInput={({ currentTarget: { value } }) => onChange({ ...row, name: value })}
      />
      <select
        aria-label="Type"
        value={row.kind}
        onInput={({ currentTarget: { value } }) =>
          onChange({ ...row, kind: KINDS.find(([kind]) => kind === value)?.[0] ?? 'text' })
        }
      >
        <Options values={KINDS} />
      </select>
      <Value label="Value" row={row} choices={undefined} isInvalid={isInvalid} onChange={onChange} />
      <FieldProblem text={problem} />
    </div>
  )
}

/** Shows a typed duration or size in the other notation: with a unit, or as the raw number. */
function readAs({ kind, text }: ArgumentRow): JSX.Element | null {
  const value = kind === 'duration' || kind === 'bytes' ? argumentValue(kind, text) : undefined
  if (typeof value !== 'number') return null
  const [unit, withUnit] = kind === 'duration' ? ['ms', durationText(value)] : ['bytes', bytesText(value)]
  return <b class="read-as">{String(value) === text.trim() ? `about ${withUnit}` : `${value} ${unit}`}</b>
}

type ValueProps = Omit<RowProps, 'known'> & {
  readonly label: string
  readonly isInvalid: boolean
  readonly choices: readonly string[] | undefined
}

function Value({ label, row, choices, isInvalid, onChange }: ValueProps) {
  const values = choices ?? (row.kind === 'yes' ? ['true', 'false'] : undefined)
  const change = (text: string): void => onChange({ ...row, text })
  if (values === undefined)
    return (
      <input
        aria-label={label}
        aria-invalid={isInvalid}
        value={row.text}
        onInput={({ currentTarget }) => change(currentTarget.value)}
      />
    )
  return (
    <select
      aria-label={label}
      aria-invalid={isInvalid}
      value={row.text}
      onInput={({ currentTarget }) => change(currentTarget.value)}
    >
      <Options values={values.map((value) => [value, value])} />
    </select>
  )
}
