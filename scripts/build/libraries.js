/** The entry points of the package: the source of each `dist/bundle/NAME.js` that package.json exports. */
export const libraries = {
  consumer: 'src/library/index.ts',
  client: 'src/client/index.ts',
  openfeature: 'src/library/openfeature/index.ts',
}
