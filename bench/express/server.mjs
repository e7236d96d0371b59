import { randomUUID } from "node:crypto";
import express from "express";

express()
  .use(express.json())
  .post("/orders", (request, response) => response.status(201).json({ ...request.body, id: randomUUID() }))
  .listen(8080);
