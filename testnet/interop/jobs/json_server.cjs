// Serves a JSON file with json-server, without the headers that have the total and the links.
//
// Usage: JSON_SERVER=PACKAGE-FOLDER node json_server.cjs FILE PORT

const jsonServer = require(process.env.JSON_SERVER);

const router = jsonServer.router(process.argv[2]);
router.render = (request, response) => {
  response.removeHeader("X-Total-Count");
  response.removeHeader("Link");
  response.json(response.locals.data);
};
jsonServer.create().use(router).listen(Number(process.argv[3]), "127.0.0.1");
