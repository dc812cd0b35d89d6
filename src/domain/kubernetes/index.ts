/**
 * What Kubernetes objects mean: their names, images, quantities and hooks, and the release that holds them. Code that
 * needs a higher layer is in a folder named kubernetes there (docs/architecture.md#kubernetes).
 */
export { hookEventsOf, isDeployed, isDueAt, isHook, type HookOccasion } from './chart-hooks.js'
export { withoutOverridden } from './env-variables.js'
export { compareFields, type FieldDifference } from './field-differences.js'
export { fullImage, fullPattern, isImagePattern, matchesImage } from './image-patterns.js'
export {
  builtInKinds,
  fieldsReadFor,
  imageFieldsOf,
  imagesIn,
  imagesOfObject,
  isFieldPath,
  kindName,
  noImages,
  templateAround,
  withImages,
  type ImageFields,
  type ImageUse,
} from './images.js'
export { amountOf } from './quantities.js'
export {
  expandedObject,
  objectKeyOf,
  objectNameOf,
  readRelease,
  releasePath,
  releaseTargetAt,
  storedObject,
  type ManifestObject,
  type ObjectName,
  type Release,
} from './release.js'
export { holdsSecretData, withoutSecretData } from './secrets.js'
export { isInertField } from './inert-fields.js'
