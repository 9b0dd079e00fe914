import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { Name } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, callApi } from '../../state/api.ts'
import type { ObjectName } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { shownJson } from '../../text/shell.ts'
import { fromText, linkTimeMs, type Parameter, type Shovel, toText } from './shovel.ts'
import { ShovelForm } from './shovel-form.tsx'
import { ShovelState } from './shovels-page.tsx'

export function ShovelPage({ vhost, name }: ObjectName): JSX.Element {
  const { value: shovel, error } = useLive<Shovel>(apiPath('shovels', 'vhost', vhost, name))
  const path = isPolicymaker.value ? apiPath('parameters', 'shovel', vhost, name) : undefined
  const parameter = useLive<Parameter>(path).value
  return (
    <>
      <PageHead
        above={['Shovels', hashOf(['shovels'])]}
        name={name}
        tags={shovel === undefined ? null : <ShovelState shovel={shovel} />}
        actions={parameter === undefined ? null : <Actions vhost={vhost} name={name} />}
      />
      <LoadState value={shovel} error={error} what={`shovel ${name}`} name={name} />
      {shovel === undefined ? null : (
        <>
          {shovel.reason === undefined ? null : (
            <Notice tone="bad" title="The shovel is not running and will retry automatically.">
              <Name text={shovel.reason} />
            </Notice>
          )}
          <div class="columns">
            <Section title="Status">
              <Facts
                facts={[
                  ['Source', fromText(shovel) === '' ? undefined : <Name key="f" text={fromText(shovel)} />],
                  ['Destination', toText(shovel) === '' ? undefined : <Name key="t" text={toText(shovel)} />],
                  ['Virtual host', vhost],
                  ['Node', shovel.node],
                  ['Last changed', <At key="s" ms={linkTimeMs(shovel.timestamp)} />],
                ]}
              />
            </Section>
            {parameter === undefined ? null : (
              <Section title="Parameters">
                <Arguments table={withoutPasswords(parameter)} />
              </Section>
            )}
          </div>
        </>
      )}
      {openForm() === 'change' && parameter !== undefined ? <ShovelForm shovel={parameter} /> : null}
    </>
  )
}

/** Masks the passwords in URIs for display. */
function withoutPasswords({ value }: Parameter): Parameter['value'] {
  return JSON.parse(shownJson(value)) as Parameter['value']
}

function Actions({ vhost, name }: ObjectName): JSX.Element {
  return (
    <>
      <FormLink form="change">Edit</FormLink>
      <ActionButton label="Restart" method="DELETE" path={apiPath('shovels', 'vhost', vhost, name, 'restart')} />
      <button type="button" class="danger" onClick={() => confirmDelete({ vhost, name })}>
        Delete
      </button>
    </>
  )
}

function confirmDelete({ vhost, name }: ObjectName): void {
  confirmAction({
    title: `Delete shovel ${name}?`,
    lines: ['Messages that have not been moved will stay at the source'],
    button: 'Delete shovel',
    steps: [{ name, run: () => callApi(apiPath('shovels', 'vhost', vhost, name), { method: 'DELETE' }) }],
    onSuccess: () => go(hashOf(['shovels'])),
  })
}
