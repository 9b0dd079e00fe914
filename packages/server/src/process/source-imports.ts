/**
 * Speeds up the start of a clone, which runs about a thousand source files instead of the bundle. For each of their
 * imports, Node's resolver examines the file, its real path and its package. That takes a quarter of the start.
 * The sources are also compiled as for the bundle, so that a clone runs the same code.
 */
import { type LoadHookSync, type ResolveHookSync, registerHooks } from 'node:module'
import { MESSAGE_PATH_FILE, withPlainMembers } from './plain-members.js'

type Resolved = ReturnType<ResolveHookSync>

export const loadWithPlainMembers: LoadHookSync = (url, context, nextLoad) => {
  const loaded = nextLoad(url, context)
  return MESSAGE_PATH_FILE.test(url) ? { ...loaded, source: withPlainMembers(String(loaded.source)) } : loaded
}

/** Runs `load`, which imports modules. The hooks are removed afterwards, and the bundle needs none. */
export async function withFastImports<Loaded>(load: () => Promise<Loaded>): Promise<Loaded> {
  if (!import.meta.url.endsWith('.ts')) return load()

  // A clone has one copy of each of its own packages, whichever file imports it.
  const ownPackages = new Map<string, Resolved>()
  const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
    const isSourceFile = specifier.startsWith('.') && specifier.endsWith('.ts')
    if (isSourceFile) {
      return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true }
    }
    if (!specifier.startsWith('@warren/')) return nextResolve(specifier, context)

    const resolved = ownPackages.get(specifier) ?? { ...nextResolve(specifier, context), shortCircuit: true }
    ownPackages.set(specifier, resolved)
    return resolved
  }

  const hooks = registerHooks({ resolve, load: loadWithPlainMembers })
  try {
    return await load()
  } finally {
    hooks.deregister()
  }
}
