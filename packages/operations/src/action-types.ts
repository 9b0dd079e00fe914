/** The entry point for the console, which runs in a browser: types only, such as `ActionOutput<typeof endPauses>`. */

export type { ClusterFacts, ClusterMember } from './cluster/cluster-view.ts'
export type { DefinitionComparison } from './definitions/compare-definitions.ts'
export type * from './index.ts'
export type { FeatureFlagFacts } from './lists/feature-flag-states.ts'
export type { PermissionAnswer } from './previews/permission-check.ts'
export type { PolicyEffects } from './previews/policy-preview.ts'
export type { FollowedRoute } from './routing/follow-route.ts'
export type { FoundObject } from './search/find-objects.ts'
