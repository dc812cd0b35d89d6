/** What the layout of an imported file does to the names, order and spelling of its settings. */
export { layoutsIn, withSide } from './delivery.js'
export { layoutEffects, type LayoutEffect } from './effects.js'
export { FileBounds } from './file-bounds.js'
export {
  comparedValuesMax,
  isSettingPath,
  knownValueOf,
  readAround,
  type LayoutSurroundings,
  type LayoutQuestion,
} from './read-around.js'
export { describeEffects } from './sentences.js'
export {
  asPartOfFile,
  isPartOfFile,
  isReviewMark,
  syntaxOf,
  withSyntax,
  type FileSyntax,
} from './syntax.js'
