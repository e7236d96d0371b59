-- +goose Up
create user app;
grant select on log to app;
-- +goose StatementBegin
create procedure note(words text) begin
  set words = upper(words);
  insert into log values (words);
end;
-- +goose StatementEnd
call note('goose;');
-- The end.

-- +goose Down
drop table log;
