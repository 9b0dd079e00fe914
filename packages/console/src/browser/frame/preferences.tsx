/** The user menu: refresh interval, time zone, theme and sign-out. */
import type { Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { Icon } from '../parts/icon.tsx'
import { Name } from '../parts/name.tsx'
import { signOut, user } from '../state/session.ts'
import { REFRESHES, refresh, THEMES, theme, zone } from '../state/settings.ts'
import { RATES_ARE_MEANS } from '../text/amounts.ts'

export function Preferences(): JSX.Element {
  const localZone = new Intl.DateTimeFormat().resolvedOptions().timeZone
  return (
    <details class="menu right">
      <summary class="button plain">
        <Icon name="users" />
        <span class="wide">
          <Name text={user.value?.name ?? ''} />
        </span>
        <span class="unseen">, preferences and sign-out</span>
      </summary>
      <div class="sheet">
        <Choice
          title="Refresh"
          choice={refresh}
          values={REFRESHES}
          word={(value) => (value === 'off' ? 'off' : `every ${value} s`)}
        />
        <small class="quiet">{RATES_ARE_MEANS}</small>
        <Choice
          title="Time zone"
          choice={zone}
          values={['local', 'utc']}
          word={(value) => (value === 'utc' ? 'UTC' : localZone)}
        />
        <Choice
          title="Theme"
          choice={theme}
          values={THEMES}
          word={(value) => (value === 'system' ? 'system default' : value)}
        />
        <p class="quiet">{user.value?.tags.join(', ')}</p>
        <button type="button" onClick={() => void signOut()}>
          Sign out
        </button>
      </div>
    </details>
  )
}

interface ChoiceProps<Value extends string> {
  readonly title: string
  readonly choice: Signal<Value>
  readonly values: readonly Value[]
  readonly word: (value: Value) => string
}

function Choice<Value extends string>({ title, choice, values, word }: ChoiceProps<Value>): JSX.Element {
  return (
    <label class="field">
      {title}
      <select
        value={choice.value}
        onChange={(event) => {
          const { value } = event.currentTarget
          choice.value = values.find((one) => one === value) ?? choice.value
        }}
      >
        {values.map((value) => (
          <option key={value} value={value}>
            {word(value)}
          </option>
        ))}
      </select>
    </label>
  )
}
