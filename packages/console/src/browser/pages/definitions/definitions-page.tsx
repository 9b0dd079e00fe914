/** Exports definitions to a file, and imports them from one. */

import type { DefinitionComparison } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { save } from '../../parts/download.ts'
import { Section } from '../../parts/facts.tsx'
import { ChoiceField } from '../../parts/form/fields.tsx'
import { Name } from '../../parts/name.tsx'
import { Loading, Notice } from '../../parts/notice.tsx'
import { apiPath, callApi, reasonOf } from '../../state/api.ts'
import { clusterName, vhosts } from '../../state/cluster.ts'
import { usePreview } from '../../state/preview.ts'
import { countText } from '../../text/amounts.ts'
import { fileName } from '../../text/csv.ts'
import { exactText, indentedJson } from '../../text/exact-json.ts'
import { visibleText } from '../../text/visible-text.ts'
import { type Definitions, withoutPasswords } from './definitions.ts'

export function DefinitionsPage(): JSX.Element {
  return (
    <>
      <header class="page-head">
        <h1>Definitions</h1>
      </header>
      <p class="lead">
        Users, vhosts, permissions, policies, exchanges, queues and bindings. Messages are not included.
      </p>
      <div class="columns">
        <Section title="Export">
          <Export />
        </Section>
        <Section title="Import">
          <Import />
        </Section>
      </div>
    </>
  )
}

const pathOf = (vhost: string): string => (vhost === '' ? 'api/definitions' : apiPath('definitions', vhost))

function Export(): JSX.Element {
  const [vhost, setVhost] = useState('')
  const [hasPasswords, setPasswords] = useState(true)
  const [error, setError] = useState('')
  const run = async (): Promise<void> => {
    try {
      const all = await callApi<Definitions>(pathOf(vhost), { isExact: true })
      const text = exactText(hasPasswords ? all : withoutPasswords(all))
      save(fileName([clusterName.value, vhost, 'definitions'], 'json'), 'application/json', `${indentedJson(text)}\n`)
      setError('')
    } catch (failure) {
      setError(reasonOf(failure))
    }
  }
  return (
    <div class="form">
      <ScopeField vhost={vhost} onChange={setVhost} />
      <label class="check">
        <input type="checkbox" checked={hasPasswords} onChange={(event) => setPasswords(event.currentTarget.checked)} />
        <span>Include password hashes</span>
      </label>
      {error === '' ? null : <Notice tone="bad" title={error} />}
      <div class="actions">
        <button type="button" class="main-action" onClick={() => void run()}>
          Export definitions
        </button>
      </div>
    </div>
  )
}

/** The file is uploaded unchanged, so that the node parses it exactly as for any other import. */
interface ChosenFile {
  readonly name: string
  readonly content: Blob
  readonly chosenAtMs: number
}

function Import(): JSX.Element {
  const [vhost, setVhost] = useState('')
  const [chosen, setChosen] = useState<ChosenFile | undefined>(undefined)
  const [error, setError] = useState('')
  const [isDone, setDone] = useState(false)
  const read = async (file: File | undefined): Promise<void> => {
    setChosen(undefined)
    setDone(false)
    setError('')
    if (file === undefined) return
    try {
      setChosen({ name: file.name, content: new Blob([await file.arrayBuffer()]), chosenAtMs: Date.now() })
    } catch (failure) {
      setError(`${file.name} cannot be read: ${reasonOf(failure)}`)
    }
  }
  const chooseVhost = (name: string): void => {
    setVhost(name)
    setDone(false)
  }
  const start = (): void => {
    if (chosen === undefined) return
    confirmAction({
      title: `Import ${chosen.name} into ${vhost === '' ? 'all virtual hosts' : `vhost ${vhost}`}?`,
      vhost: vhost === '' ? undefined : vhost,
      typed: 'import',
      button: 'Import',
      steps: [{ name: chosen.name, request: { method: 'POST', path: pathOf(vhost), body: chosen.content } }],
      onDone: (failed) => setDone(failed.length === 0),
    })
  }
  return (
    <div class="form">
      <ScopeField vhost={vhost} onChange={chooseVhost} />
      <label class="field">
        File
        <input
          type="file"
          accept=".json,application/json"
          onChange={(event) => void read(event.currentTarget.files?.[0])}
        />
      </label>
      {error === '' ? null : <Notice tone="bad" title={error} />}
      {chosen === undefined || isDone ? null : (
        <Comparison key={chosen.chosenAtMs} vhost={vhost} file={chosen.content} />
      )}
      {isDone ? <Notice tone="good" title="The definitions have been imported." /> : null}
      <div class="actions">
        <button type="button" class="main-action" disabled={chosen === undefined} onClick={start}>
          Import …
        </button>
      </div>
    </div>
  )
}

/** An empty `vhost` selects all vhosts. */
function ScopeField({
  vhost,
  onChange,
}: {
  readonly vhost: string
  readonly onChange: (vhost: string) => void
}): JSX.Element {
  const values = vhosts.value.map((name) => [name, `vhost ${visibleText(name)}`] as const)
  return (
    <ChoiceField
      label="Virtual host"
      value={vhost}
      values={[['', 'all virtual hosts'], ...values]}
      onChange={onChange}
    />
  )
}

type Outcome = 'refuse' | 'change' | 'keep' | 'create'

const OUTCOMES: readonly (readonly [Outcome, string])[] = [
  ['refuse', 'will be refused'],
  ['change', 'will be changed'],
  ['keep', 'exist with other properties and will not be changed'],
  ['create', 'will be created'],
]
const SHOWN_MAX = 100

/** Lists the differences; the dialog shows their effects and warnings. Needs a new `key` for each file: two files look alike to `usePreview`. */
function Comparison({ vhost, file }: { readonly vhost: string; readonly file: Blob }): JSX.Element {
  const path = vhost === '' ? 'api/definitions-compare' : apiPath('definitions-compare', vhost)
  const { value, error } = usePreview<DefinitionComparison>(path, file)
  if (error !== undefined) return <Notice tone="bad" title={error.message} />
  if (value === undefined) return <Loading />
  return (
    <section class="preview" aria-label="Import preview">
      {OUTCOMES.filter(([outcome]) => value.totals[outcome] > 0).map(([outcome, text]) => (
        <details key={outcome} open={outcome === 'refuse'}>
          <summary>
            <b>{countText(value.totals[outcome])}</b> {text}
          </summary>
          <ul>
            {value[outcome].slice(0, SHOWN_MAX).map((one) => (
              <li key={`${one.section} ${one.name}`}>
                <span class="quiet">{one.section.replaceAll('_', ' ')}</span> <Name text={one.name} />
                {one.reason === undefined ? null : `: ${one.reason}`}
                {one.before === undefined || one.after === undefined ? null : (
                  <small class="quiet">
                    <Name text={`${exactText(one.before)} → ${exactText(one.after)}`} />
                  </small>
                )}
              </li>
            ))}
          </ul>
        </details>
      ))}
      <p class="quiet">{countText(value.totals.same)} are unchanged.</p>
    </section>
  )
}
