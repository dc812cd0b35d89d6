/** The entry points of the package: the source of each `dist/bundle/NAME.js` that package.json exports. */
export const libraries = {
  consumer: 'src/client/library/index.ts',
  client: 'src/client/api/index.ts',
  openfeature: 'src/client/library/openfeature/index.ts',
}
