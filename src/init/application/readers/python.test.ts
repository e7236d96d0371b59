import { expect, it } from "vitest";
import { guess } from "../testing/guess.ts";

const FLASK = 'from flask import Flask\napp = Flask(__name__)\n@app.get("/now")\ndef now(): pass\n';

it("starts Flask as its Procfile does, at the node's address", async () => {
  const { command, env, services, routes, toolchain } = await guess({
    "requirements.txt": "Flask==3.0\npsycopg2-binary>=2 # driver\n",
    Procfile: "web: gunicorn -w 2 --threads=4 --bind 0.0.0.0:$PORT app:app\n",
    "app.py": `${FLASK}os.environ["DATABASE_URL"]`,
    "env/pyvenv.cfg": "",
    "env/lib/other.py": 'import redis\nos.getenv("REDIS_URL")',
  });
  expect(command.join(" ")).toBe(".venv/bin/gunicorn -w 2 --threads 4 app:app --bind=LISTEN:8000");
  expect(Object.keys(services)).toEqual(["db", "app"]);
  expect(env.DATABASE_URL).toBe("postgresql://root@host/test");
  expect(routes).toEqual(["/now"]);
  expect(toolchain.build).toMatch(/pip install -r requirements\.txt gunicorn$/);
});

it("runs a factory of Flask by the development server if there is no other, and says so", async () => {
  const { command, env, init, all } = await guess({
    "pyproject.toml": '[project]\ndependencies = ["flask", "Flask-Migrate>=4"]',
    "src/shop/__init__.py": "def create_app():\n    return Flask(__name__)\n",
    "migrations/env.py": "",
  });
  expect(command.slice(0, 2)).toEqual([".venv/bin/flask", "run"]);
  expect(env).toMatchObject({ FLASK_APP: "shop:create_app()", PYTHONPATH: "src" });
  expect(init).toEqual([[".venv/bin/flask", "db", "upgrade"]]);
  expect(all).toMatch(/unsure,.*development server/);
});

it("reads the settings, the document and the migrations of FastAPI", async () => {
  const { command, env, init, workloads, toolchain, all } = await guess({
    "pyproject.toml": "",
    "uv.lock": "",
    "alembic.ini": "",
    "app/main.py": 'app = FastAPI(\n    openapi_url=f"{settings.prefix}/openapi.json",\n)\n',
    "app/config.py": `class Settings(BaseSettings):
    model_config = SettingsConfigDict(env_prefix="SHOP_")
    prefix: str = "/v1"
    database_url: str = "postgresql+asyncpg://localhost/shop"
    api_token: str
    region: str
    sentry_token: str | None = None
`,
  });
  expect(command.join(" ")).toBe(".venv/bin/uvicorn app.main:app --host=LISTEN --port=8000");
  expect(env.SHOP_DATABASE_URL).toBe("postgresql+asyncpg://root@host/test");
  expect([env.SHOP_API_TOKEN, env.SHOP_SENTRY_TOKEN]).toEqual([expect.any(String), undefined]);
  expect(all).toMatch(/to do,.*SHOP_REGION/);
  expect(init).toEqual([[".venv/bin/alembic", "upgrade", "head"]]);
  expect(workloads[0].openapi).toEqual({ route: "/v1/openapi.json" });
  expect(toolchain.build).toContain("uv sync");
});

it("overrides the hosts and the database in the settings of Django", async () => {
  const { command, env, init, files, all } = await guess({
    "requirements.txt": "django\ngunicorn\n",
    "src/manage.py": 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")',
    "src/shop/wsgi.py": "",
    "src/shop/settings.py":
      'DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db"}}',
  });
  expect(command[1]).toBe("shop.wsgi:application");
  expect(init).toEqual([[".venv/bin/django-admin", "migrate"]]);
  expect(env).toMatchObject({ DJANGO_SETTINGS_MODULE: "faultline_settings", PYTHONPATH: "src" });
  expect(files["src/faultline_settings.py"]).toMatch(
    /^from shop\.settings import \*\nALLOWED_HOSTS[\s\S]*db:\/\/root@host/,
  );
  expect(all).not.toContain("check that the program reads");
});

it("takes the application that is deployed, and is unsure if none is", async () => {
  const files = { "requirements.txt": "gunicorn", "admin.py": FLASK, "shop.py": FLASK };
  expect((await guess(files)).all).toMatch(/unsure,admin:app, shop:app/);
  const { command, all } = await guess({ ...files, Dockerfile: 'CMD ["gunicorn", "shop:app"]' });
  expect(command[1]).toBe("shop:app");
  expect(all).not.toContain("unsure");
});
