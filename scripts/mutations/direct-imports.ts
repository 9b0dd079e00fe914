/**
 * Resolves the imports of the packages without Vitest, which reports each of them to its main process. That halves the
 * cost of starting a worker, and every run with a mutation needs a new worker.
 */
import { type ResolveFnOutput, registerHooks } from 'node:module'

let isRegistered = false

/** Afterwards, the worker can no longer replace a module with a mock. */
export function resolveImportsDirectly(): void {
  if (isRegistered) return
  isRegistered = true

  const workspaceEntries = new Map<string, ResolveFnOutput>()
  registerHooks({
    resolve(specifier, context, next) {
      const { parentURL = '' } = context
      const isFromPackage = parentURL.includes('/packages/') && !parentURL.includes('/node_modules/')
      if (isFromPackage && /^\..*\.ts$/.test(specifier)) {
        return { url: new URL(specifier, parentURL).href, shortCircuit: true }
      }
      if (!specifier.startsWith('@warren/')) return next(specifier, context)

      const entry = workspaceEntries.get(specifier) ?? next(specifier, context)
      workspaceEntries.set(specifier, entry)
      return { ...entry, shortCircuit: true }
    },
  })
}
