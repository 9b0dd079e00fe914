/** The protocol plugins that are enabled on this node. Changes apply at once and are stored in `enabled_plugins`. */
import type { Config, PluginListener } from '@warren/config'
import { changePluginsFile, withDependencies, withDependents } from '@warren/config/plugins'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import type { PluginControl } from '@warren/operations'

type PluginConfig = Pick<Config, 'plugins' | 'pluginsFile' | 'pluginListeners' | 'pluginRefusals'>

interface PluginState {
  /** Enabled by name, which also opens their default ports. */
  readonly listed: readonly string[]
  /** Disabled since the process started. Their listeners stay closed even if keys name them. */
  readonly disabled: readonly string[]
}

export class EnabledPlugins implements PluginControl {
  /** Set while the application runs. Opens and closes listeners, and rejects with a text for the operator. */
  applyListeners: (() => Promise<void>) | undefined = undefined
  /** Set in a node group, whose shared ports open even if they are in use. Rejects like `applyListeners`. */
  checkNewListeners: ((added: readonly PluginListener[]) => Promise<void>) | undefined = undefined
  readonly #config: PluginConfig
  #state: PluginState
  /** The built-in plugins that were enabled by name since the process started. */
  readonly #listedBuiltIn = new Set<string>()
  /** Changes run one at a time. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(config: PluginConfig) {
    this.#config = config
    this.#state = { listed: config.plugins, disabled: [] }
  }

  get enabled(): readonly string[] {
    return [...new Set([...withDependencies(this.#state.listed), ...this.listeners.map(({ plugin }) => plugin)])]
  }

  get listed(): readonly string[] {
    return [...new Set([...this.#state.listed, ...this.#listedBuiltIn])]
  }

  listBuiltIn(names: readonly string[]): readonly string[] {
    for (const name of names) this.#listedBuiltIn.add(name)
    const { pluginsFile } = this.#config
    const stored = pluginsFile === undefined ? ok([]) : changePluginsFile(pluginsFile, names, [])
    return stored.ok ? [] : [`${stored.error}; the built-in plugins are enabled regardless`]
  }

  /** The listeners that should be open. */
  get listeners(): readonly PluginListener[] {
    const listed = withDependencies(this.#state.listed)
    return this.#config.pluginListeners.filter(
      ({ plugin, isNamed }) => listed.includes(plugin) || (isNamed && !this.#state.disabled.includes(plugin)),
    )
  }

  /** The configuration under which another process has the same listeners. */
  get current(): Pick<Config, 'plugins' | 'pluginListeners'> {
    const { listed, disabled } = this.#state
    const pluginListeners = this.#config.pluginListeners.map((listener) =>
      disabled.includes(listener.plugin) ? { ...listener, isNamed: false } : listener,
    )
    return { plugins: listed, pluginListeners }
  }

  change(enable: readonly string[], disable: readonly string[]): Promise<Result<readonly string[], string>> {
    const changed = this.#last.then(() => this.#change(enable, withDependents(disable)))
    this.#last = changed
    return changed
  }

  async #change(enable: readonly string[], disable: readonly string[]): Promise<Result<readonly string[], string>> {
    const { pluginsFile, pluginRefusals } = this.#config
    const refusal = withDependencies(enable).flatMap((plugin) => pluginRefusals.get(plugin) ?? [])[0]
    if (refusal !== undefined) return fail(refusal)
    const before = this.#state
    const applied = await this.#apply(
      {
        listed: [...before.listed, ...enable].filter((name) => !disable.includes(name)),
        disabled: [...before.disabled.filter((name) => !enable.includes(name)), ...disable],
      },
      this.checkNewListeners,
    )
    const stored = applied.ok && pluginsFile !== undefined ? changePluginsFile(pluginsFile, enable, disable) : applied
    if (stored.ok) return ok(this.#warnings(disable))
    await this.#apply(before)
    return stored
  }

  async #apply(state: PluginState, check?: EnabledPlugins['checkNewListeners']): Promise<Result<undefined, string>> {
    const open = this.listeners
    this.#state = state
    try {
      await check?.(this.listeners.filter((listener) => !open.includes(listener)))
      await this.applyListeners?.()
      return ok(undefined)
    } catch (error) {
      return fail(errorMessage(error))
    }
  }

  /** The parts of a change that a restart will undo. */
  #warnings(disabled: readonly string[]): readonly string[] {
    const { pluginsFile, pluginListeners } = this.#config
    const named = pluginListeners.filter(({ plugin, isNamed }) => isNamed && disabled.includes(plugin))
    return [
      ...(pluginsFile === undefined ? ['RABBITMQ_ENABLED_PLUGINS is set, so this change lasts until a restart'] : []),
      ...named.map(({ setting }) => `${setting} or its flag is set, so that listener opens again after a restart`),
    ]
  }
}
